package state

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"cohort/coordinator/cluster/memory"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// MemoryFor returns the memory in MB that a task of the stage needs, from the job file or else as an estimate. 0 means
// negligible or unknown.
func (v *View) MemoryFor(s *wire.Stage) int64 {
	if s.Resources.MemoryMB > 0 || v.Level() < featurelevel.MemoryEstimates {
		return s.Resources.MemoryMB
	}
	return memory.Estimate(s, v.Level(), func() memory.Data { return v.dataOf(s) })
}

// dataOf returns the size of the data that a stage reads. For a serve stage, it uses the model's training data.
func (v *View) dataOf(s *wire.Stage) memory.Data {
	if s.Kind == stagekind.Serve {
		var set wire.ServeSettings
		if json.Unmarshal(s.Settings, &set) != nil {
			return memory.Data{}
		}
		m, ok := v.Version(nil, set.Model, set.Version)
		if !ok {
			return memory.Data{}
		}
		trained, ok := v.Stage(nil, m.Job, "train")
		if !ok {
			return memory.Data{}
		}
		d := v.dataOf(trained)
		d.Trained = trained.Settings
		return d
	}
	if d := v.datasetOf(s); d != nil {
		return memory.Data{Events: d.Events, Skills: d.Skills}
	}
	return memory.Data{}
}

// datasetOf returns the dataset that a stage reads, directly or through earlier stages. It returns nil if the dataset
// is not known yet.
func (v *View) datasetOf(s *wire.Stage) *wire.Dataset {
	for range maxStagesBefore {
		from := s.Inputs["dataset"]
		for _, name := range []string{"shards", "extraction"} {
			if from == "" {
				from = s.Inputs[name]
			}
		}
		stage, _, found := strings.Cut(from, "/")
		if !found {
			d, _ := v.Dataset(nil, from)
			return d
		}
		before, ok := v.Stage(nil, s.Job, stage)
		if !ok {
			return nil
		}
		if d, ok := v.Dataset(nil, before.Outputs["dataset"]); ok {
			return d
		}
		s = before
	}
	return nil
}

// maxStagesBefore limits how many stages datasetOf walks back: train, shard, validate, extract.
const maxStagesBefore = 4

// tooLarge returns an explanation if the workers cannot hold the stage even when they are idle, and otherwise "".
func (v *View) tooLarge(w *Watch, s *wire.Stage) string {
	return cmp.Or(v.tooLittleMemory(w, s), v.tooManyTasks(w, s))
}

// tooLittleMemory returns an explanation if every eligible worker has too little memory for the stage, even when idle. It
// returns "" if some worker has enough memory, or if there is no eligible worker.
func (v *View) tooLittleMemory(w *Watch, s *wire.Stage) string {
	need := v.MemoryFor(s)
	if need == 0 {
		return ""
	}
	var largest *wire.Node
	for _, n := range v.Nodes(w) {
		if n.Status != wire.NodeReady || !n.Runs(s) || (stagekind.Of(s.Kind).NeedsPermission && !n.Exec) {
			continue
		}
		if n.Resources.MemoryMB == 0 || n.Resources.MemoryMB >= need {
			return ""
		}
		if largest == nil || n.Resources.MemoryMB > largest.Resources.MemoryMB {
			largest = n
		}
	}
	if largest == nil {
		return ""
	}
	return fmt.Sprintf("needs about %s of memory, but the largest worker, %s, has %s: start a larger worker and the job will continue",
		formatMemory(need), largest.ID, formatMemory(largest.Resources.MemoryMB))
}

// stageTooLarge returns an explanation for the first pending stage that is too large for the workers, or "" if there
// is none. This warns users long before the stage is ready to run.
func (v *View) stageTooLarge(w *Watch, stages []*wire.Stage) string {
	for _, s := range stages {
		if s.Status != wire.Pending || s.Of != "" {
			continue
		}
		if why := v.tooLarge(w, s); why != "" {
			return "stage " + s.Name + " " + why
		}
	}
	return ""
}

func formatMemory(mb int64) string {
	if mb < 1<<10 {
		return fmt.Sprintf("%d MB", mb)
	}
	return fmt.Sprintf("%.1f GB", float64(mb)/(1<<10))
}
