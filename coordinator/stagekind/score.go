package stagekind

import (
	"fmt"

	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
)

// The stages that score all students of a dataset.
const (
	// Score has one task for each part of the dataset.
	Score Kind = "score"
	// Export counts the scores, and writes them to a bucket if the job names one.
	Export Kind = "export"
)

var (
	_ = defineKind(Score, Definition{
		Levels:  []int{featurelevel.BatchScores, featurelevel.MasteryEvidence, featurelevel.UnmetTargets, featurelevel.StudentProgress, featurelevel.LastingProgress},
		Inputs:  contents{"dataset": ContentDataset, "manifest": ContentGeneral, "weights": ContentLearned},
		Outputs: scoreParts(),
		Memory:  Memory{Model: 22, Table: 17, IsNumerous: true}, // a task loads the model as a replica does
	})
	_ = defineKind(Export, Definition{Levels: []int{featurelevel.BatchScores, featurelevel.MasteryEvidence, featurelevel.StudentProgress}, FailsExternally: true, Inputs: contents{"dataset": ContentDataset}})
)

// ScorePart returns the name of the score stage's output for part k of the dataset. A part without scores has no output.
func ScorePart(k int) string { return fmt.Sprintf("part-%02d", k) }

func scoreParts() contents {
	parts := contents{}
	for k := range dataplane.Parts {
		parts[ScorePart(k)] = ContentScores
	}
	return parts
}
