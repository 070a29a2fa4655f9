// Package terminaltest opens pseudo-terminals for tests, and checks what they show.
package terminaltest

import (
	"fmt"
	"strings"
	"testing"

	"cohort/cli/textfit"
)

// CheckScreen checks that a screen shows every word of the texts, and that only lines with a single word exceed its width.
func CheckScreen(t *testing.T, screen string, width int, texts []string) {
	t.Helper()
	for line := range strings.Lines(screen) {
		if got := textfit.TextWidth(line); got > width && len(strings.Fields(line)) > 1 {
			t.Errorf("a line is %d wide, want at most %d:\n%s", got, width, screen)
			return
		}
	}
	shown := map[string]int{}
	for word := range strings.FieldsSeq(screen) {
		shown[strings.Trim(word, ":,()")]++
	}
	for word := range strings.FieldsSeq(strings.Join(texts, " ")) {
		word = strings.Trim(word, ":,()")
		if shown[word] == 0 {
			t.Errorf("%q is missing:\n%s", word, screen)
			return
		}
		shown[word]--
	}
}

// The width of a usual terminal, and a text that exceeds it.
const (
	StandardWidth = 80
	LongAdvice    = "the worker has no free disk space for the shards of this dataset, so no training run can start; " +
		"delete old jobs with cohort operator gc, or add a worker with a larger disk"
)

// LongID returns an ID of 36 characters. Such IDs differ only at the end.
func LongID(n int) string { return fmt.Sprintf("d41e8a63-0c59-4f72-a6b8-%012d", n) }
