package literal

import "testing"

func TestHasOnlyDigits_ChecksEveryByteInEveryPosition(t *testing.T) {
	t.Parallel()
	for at := range 19 {
		for c := range 256 {
			text := []byte("0123456789987654321")
			text[at] = byte(c)
			if got, want := HasOnlyDigits(text), '0' <= c && c <= '9'; got != want {
				t.Fatalf("hasOnlyDigits(%q) = %v, want %v", text, got, want)
			}
		}
	}
}
