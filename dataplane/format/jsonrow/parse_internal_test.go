package jsonrow

import (
	"strings"
	"testing"
)

func TestSkipPlainWords_StopsAtEverySpecialByte(t *testing.T) {
	t.Parallel()
	for _, filler := range []string{"a", " ", "\xff", "\xa2"} {
		for c := range 256 {
			for at := range 16 {
				text := strings.Repeat(filler, at) + string([]byte{byte(c)}) + strings.Repeat(filler, 15-at)
				want := len(text)
				if c < ' ' || c == '"' || c == '\\' {
					want = at
				}
				if got := skipPlainWords(text, 0); got != want {
					t.Fatalf("%q: got %d, want %d", text, got, want)
				}
			}
		}
	}
}
