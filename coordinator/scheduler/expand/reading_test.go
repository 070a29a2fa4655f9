package expand_test

import (
	"fmt"
	"testing"

	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func lakeFile(name, id string) string {
	const file = "name: %s\nkind: features\nschedule: '@yearly'\nsource: {kind: lake, lake: {url: /logs}}\n" +
		"data: {columns: {student: email, id: %q}}\n"
	return fmt.Sprintf(file, name, id)
}

func TestCheckAnswerID_RefusesTheStudentsColumn(t *testing.T) {
	h := schedulertest.NewTraffic(t, 1)
	for name, c := range map[string]struct {
		file        string
		run         expand.Run
		wantRefusal bool
	}{
		"joined":             {file: lakeFile("new", "email + problem_id"), wantRefusal: true},
		"another spelling":   {file: lakeFile("new", "problem_id + E-Mail"), wantRefusal: true},
		"other columns":      {file: lakeFile("new", "problem_id + order_id")},
		"an earlier reading": {file: lakeFile("new", "email + problem_id"), run: expand.Run{EarlierReading: true}},
	} {
		t.Run(name, func(t *testing.T) {
			c.run.Level = wire.FeatureLevel
			c.run.State = h.Store.Read()
			err := expand.CheckAnswerID(mustExpand(t, c.file, c.run), c.run)
			if got := err != nil; got != c.wantRefusal {
				t.Errorf("error = %v, want a refusal: %t", err, c.wantRefusal)
			}
		})
	}
}

func TestEarlierReading_KeepsTheEarlierVersionOfTheExtraction(t *testing.T) {
	for isEarlier, level := range map[bool]int{true: featurelevel.StrictReading - 1, false: wire.FeatureLevel} {
		extract := mustExpand(t, lakeFile("p", "id"), expand.Run{EarlierReading: isEarlier}).Stages[0]
		if want := stagekind.VersionAt(stagekind.Extract, level); extract.Version != want {
			t.Errorf("EarlierReading = %t: version = %d, want %d", isEarlier, extract.Version, want)
		}
	}
}
