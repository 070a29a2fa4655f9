package detect_test

import (
	"testing"

	"cohort/dataplane/table/detect"
)

func FuzzListedQuestion_KeepsZeroPoints(f *testing.F) {
	for _, seed := range []string{"a (2 pts)", "b [0,5 Punkte]", "c (out of 3)", "Q. 1 /2.00", "Part 1/2", "(0 pts)", ""} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, name string) {
		q := detect.ListedQuestion([]string{name}, 0)
		if share, _ := q.Fraction("0"); share != "0" && !q.NoPoints {
			t.Errorf("%q: got the share %q for 0 points, want 0", name, share)
		}
	})
}
