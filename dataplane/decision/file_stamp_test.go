package decision_test

import (
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/decision"
)

// A day of 2026 and its length, in microseconds.
const (
	someDay   = 1_767_225_600_000_000
	dayLength = 86_400_000_000
)

func TestCompareFiles_FollowsTheNewestRow(t *testing.T) {
	type file struct {
		name           string
		time, revision int64 // of the newest row
	}
	for name, c := range map[string]struct {
		a, b file
		want int
	}{
		"names do not count":         {a: file{"10-01.csv", someDay + dayLength, 1}, b: file{"9-30.csv", someDay, 1}, want: 1},
		"equally late":               {a: file{"a.csv", someDay, 1}, b: file{"b.csv", someDay, 1}},
		"version numbers do not win": {a: file{"a.csv", someDay, 900}, b: file{"b.csv", someDay + dayLength, 1}, want: -1},
		"the server's clock wins": {
			a: file{"a.csv", someDay + 400*dayLength, someDay}, b: file{"b.csv", someDay, someDay + dayLength}, want: -1,
		},
	} {
		t.Run(name, func(t *testing.T) {
			stampOf := func(f file) dataplane.FileStamp {
				return decision.NewFileStamp(f.name, decision.RowRecency(f.time, f.revision))
			}
			a, b := stampOf(c.a), stampOf(c.b)
			if got := decision.CompareFiles(a, b); got != c.want {
				t.Errorf("CompareFiles = %d, want %d", got, c.want)
			}
			if a == b {
				t.Errorf("both stamps are %d, want different stamps", a)
			}
		})
	}
}

func TestMarkers_WithdrawOnATieOnlyFromALaterFile(t *testing.T) {
	answer := dataplane.Event{Student: "ann", ID: "7", Item: "12", Skill: "a", Updated: 5, File: decision.NewFileStamp("a.csv", someDay)}
	later := decision.NewFileStamp("b.csv", someDay+dayLength)
	for name, c := range map[string]struct {
		revision int64
		file     dataplane.FileStamp
		want     bool
	}{
		"later file":                  {revision: 5, file: later, want: true},
		"equally late file":           {revision: 5, file: decision.NewFileStamp("b.csv", someDay)},
		"earlier file":                {revision: 5, file: decision.NewFileStamp("b.csv", someDay-dayLength)},
		"excluded skill":              {revision: 5, file: decision.NoFile},
		"older revision, later file":  {revision: 4, file: later},
		"newer revision, other skill": {revision: 6, file: decision.NoFile, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			marker := decision.NewMarker(&answer, decision.Excluded)
			marker.Updated = c.revision
			marker.File = c.file
			markers := decision.FindMarkers([]dataplane.Event{marker})
			if got := markers.Withdraws(&answer); got != c.want {
				t.Errorf("Withdraws = %t, want %t", got, c.want)
			}
		})
	}
}
