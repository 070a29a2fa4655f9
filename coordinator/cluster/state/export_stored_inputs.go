package state

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// recordStoredInputs records the predictions, scores and other stored files about students that an exec stage is about to read.
func (t *tx) recordStoredInputs(s *wire.Stage) {
	if t.level() < featurelevel.CompleteErasure {
		return
	}
	for _, e := range t.view().storedInputsOf(s) {
		e.Time = t.now
		e.Index = t.index
		t.putExportRecord(e)
	}
}

// recordEarlierStoredInputs does the work of recordStoredInputs for the stages that became ready before the upgrade.
func (t *tx) recordEarlierStoredInputs() {
	for _, e := range t.view().earlierStoredInputs(t.index) {
		t.putExportRecord(e)
	}
}

// earlierStoredInputs returns the result of storedInputsOf for all stages that have become ready. index is the current Raft index.
func (v *View) earlierStoredInputs(index uint64) (records []exportRecord) {
	for _, j := range v.Jobs(nil, 0) {
		for _, s := range v.Stages(nil, j.ID) {
			for _, e := range v.storedInputsOf(s) {
				e.Time = cmp.Or(s.Started, j.Submitted)
				e.Index = j.CreateIndex
				e.Recorded = index
				records = append(records, e)
			}
		}
	}
	return records
}

// storedInputsOf returns records without times for the resolved inputs of an exec stage that describe individual students, and that
// come from built-in stages. Tables are not among them; see recordTableInputs.
func (v *View) storedInputsOf(s *wire.Stage) (records []exportRecord) {
	if s.Kind != stagekind.Exec {
		return nil
	}
	personal := []stagekind.Content{stagekind.ContentDerived, stagekind.ContentFolds, stagekind.ContentProfile, stagekind.ContentScores}
	for _, name := range slices.Sorted(maps.Keys(s.Resolved)) {
		stage, output, _ := strings.Cut(s.Inputs[name], "/")
		producer, ok := v.Stage(nil, s.Job, stage)
		if !ok || producer.Kind == stagekind.Exec || name == wire.FoldsInput {
			continue
		}
		content := stagekind.Of(producer.Kind).Outputs[output]
		e := exportRecord{Export: wire.Export{Job: s.Job, Location: "stage " + s.Name, Content: output}, Unfiltered: true}
		if producer.Kind == stagekind.Score {
			e.Content = "scores"
		}
		if content != stagekind.ContentFolds { // a fold table may have students without answers
			e.Dataset = v.datasetReadBy(producer)
		}
		if slices.Contains(personal, content) && !slices.Contains(records, e) {
			records = append(records, e)
		}
	}
	return records
}

// datasetReadBy returns the dataset that a stage has read, directly or as shards. It returns "" if there is none.
func (v *View) datasetReadBy(s *wire.Stage) string {
	stage, _, _ := strings.Cut(s.Inputs["shards"], "/")
	if sharding, ok := v.Stage(nil, s.Job, stage); ok {
		return sharding.Resolved["dataset"]
	}
	return s.Resolved["dataset"]
}
