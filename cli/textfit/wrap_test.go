package textfit

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestWrapLastColumn_BreaksBetweenWords(t *testing.T) {
	t.Parallel()
	rows := [][]string{{"--a", "say why the job is to end, for the record"}, {"--bcd", "short"}}
	want := [][]string{{"--a", "say why the job is to"}, {"", "end, for the record"}, {"--bcd", "short"}}
	if d := cmp.Diff(want, WrapLastColumn(rows, 30)); d != "" {
		t.Error(d)
	}
}

func TestHelp_WrapsProseBetweenWords(t *testing.T) {
	t.Parallel()
	const text = "\nWhat a person\nreads in a terminal.\n\nFor zsh:  a column that is wide\n\n  cohort job run train.yaml\n\nshort\nlines\n"
	for width, want := range map[int]string{
		0: text, 40: text,
		16: "\nWhat a person\nreads in a\nterminal.\n\nFor zsh:  a column that is wide\n\n  cohort job run train.yaml\n\nshort\nlines\n",
		4:  "\nWhat\na\nperson\nreads\nin a\nterminal.\n\nFor zsh:  a column that is wide\n\n  cohort job run train.yaml\n\nshort\nlines\n",
	} {
		if d := cmp.Diff(want, WrapText(text, width)); d != "" {
			t.Errorf("%d columns: %s", width, d)
		}
	}
}
