package literal_test

import (
	"strings"
	"testing"

	"cohort/dataplane/table/literal"
)

func TestIsPrintable_ChecksEveryByteInEveryPosition(t *testing.T) {
	for at := range 19 {
		for c := range 256 {
			text := []byte(strings.Repeat("~!", 10)[:19])
			text[at] = byte(c)
			if got, want := literal.IsPrintable(string(text)), ' ' <= c && c <= '~'; got != want {
				t.Errorf("%q: got %v, want %v", text, got, want)
			}
		}
	}
}
