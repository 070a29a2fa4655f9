package extract

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
)

// readQuizzes runs a stage's version of a feature level on a log in which each day has equal answers from the quizzes.
func (b *stageRunner) readQuizzes(kind stagekind.Kind, level int, quizzes ...string) (outputs map[string]string) {
	b.t.Helper()
	log := []byte("user,skill,correct,day,position,quiz\n")
	for day := 10; day < 20; day++ {
		for _, quiz := range quizzes {
			log = fmt.Appendf(log, "u,s,1,2025-03-%d,1,%s\n", day, quiz)
		}
	}
	columns := settings.Columns{Student: "user", Skill: "skill", Time: "day", Order: "position", Together: "quiz"}
	columns.Correct.Column = "correct"
	text, err := json.Marshal(wire.ImportSettings{Name: "quizzes", Columns: columns})
	b.mustSucceed(err)
	stage := wire.Stage{Kind: kind, Code: stagekind.VersionAt(kind, level), Settings: text, Inputs: map[string]string{"events": b.put(string(log))}}
	r, err := allTasks().Run(b.t.Context(), b.env, wire.Assignment{Level: featurelevel.Newest, Stage: stage})
	b.mustSucceed(err)
	return r.Outputs
}

func (b *stageRunner) submissionsOf(dataset string) (submissions []string) {
	b.t.Helper()
	b.mustSucceed(lake.ReadEvents(b.t.Context(), b.env.Blobs, dataset, func(e dataplane.Event) error {
		submissions = append(submissions, e.Together)
		return nil
	}))
	return submissions
}

// Old reading rules must keep their order, or their models could not be reproduced.
func TestSubmissions_AreOrderedFromTheirLevelOn(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	for level, want := range map[int]bool{featurelevel.OrderedSubmissions - 1: false, featurelevel.Newest: true} {
		kinds := []stagekind.Kind{stagekind.Extract}
		if level == featurelevel.Newest { // an import has no old rules
			kinds = append(kinds, stagekind.Import)
		}
		for _, kind := range kinds {
			forward := b.readQuizzes(kind, level, "a", "b")
			backward := b.readQuizzes(kind, level, "b", "a")
			if got := forward["dataset"] == backward["dataset"]; got != want {
				t.Errorf("%s at level %d: both row orders give the same dataset: got %t, want %t", kind, level, got, want)
			}
		}

		extracted := b.readQuizzes(stagekind.Extract, level, "a", "b")
		rewriting := wire.ValidateSettings{Name: "quizzes", From: 1}
		rewriting.Spec.Duplicates = 1
		validated, err := b.run(stagekind.Validate, rewriting, extracted)
		b.mustSucceed(err)
		got := slices.Equal(b.submissionsOf(extracted["dataset"]), b.submissionsOf(validated.Outputs["dataset"]))
		if got != want {
			t.Errorf("level %d: validation keeps the order: got %t, want %t", level, got, want)
		}
	}
}
