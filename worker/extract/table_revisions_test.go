package extract

import (
	"strings"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/settings"
)

func TestCarryStudent_CountsSecondTriesInATable(t *testing.T) {
	t.Parallel()
	first := dataplane.Event{Student: "ann", ID: "7", Item: "12", Skill: "a", Time: 5}
	for name, c := range map[string]struct {
		time             int64
		correct          bool
		changed, retried int64
	}{
		"unchanged":  {time: 5},
		"regrade":    {time: 5, correct: true, changed: 1},
		"second try": {time: 6, correct: true, changed: 1, retried: 1},
	} {
		t.Run(name, func(t *testing.T) {
			row := first
			row.Time = c.time
			row.Correct = c.correct
			rules := carryRules{isTable: true, filters: &filterEdit{}}
			var counts carriedOver
			rules.carryStudent([]dataplane.Event{first}, []dataplane.Event{row}, &counts)
			if got := counts.revisions.Changed; got != c.changed {
				t.Errorf("changed = %d, want %d", got, c.changed)
			}
			if got := counts.revisions.Retried; got != c.retried {
				t.Errorf("retried = %d, want %d", got, c.retried)
			}
		})
	}
}

func TestWarnOfTableRevisions_NamesWhatUpdatedCannotDo(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		kind, id, updated string
		changed           int64
		want              string
	}{
		"one row per ID":       {kind: "postgres", id: "id", updated: "changed"},
		"several rows per ID":  {kind: "postgres", id: "answer", updated: "changed", want: "chooses only their outcome"},
		"no revisions":         {kind: "postgres", id: "answer"},
		"lake":                 {kind: "lake", id: "answer", updated: "changed"},
		"first of stable rows": {kind: "postgres", id: "id", updated: settings.FirstRecord},
		"first of updated rows": {
			kind: "postgres", id: "id", updated: settings.FirstRecord, changed: 3, want: "have replaced 3 stored answers",
		},
	} {
		t.Run(name, func(t *testing.T) {
			var job config
			job.source.Kind = c.kind
			job.s.Columns = settings.Columns{ID: c.id, Updated: c.updated}
			var carried carriedOver
			carried.revisions.Changed = c.changed
			got := strings.Join(warnOfTableRevisions(&job, carried), "\n")
			if !strings.Contains(got, c.want) {
				t.Errorf("warning = %q, want %q", got, c.want)
			}
			if c.want == "" && got != "" {
				t.Errorf("warning = %q, want none", got)
			}
		})
	}
}
