package state

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// Studies lists up to limit studies, newest first. A limit of 0 means all.
func (v *View) Studies(w *Watch, limit int) []*wire.Stage {
	studies := allRecords[wire.Stage](v, w, tableStages, "study")
	for _, p := range linkedJobs(w, v.txn, linkStudy) {
		for _, e := range p.find(tableStages, "id") {
			if bytes.Contains(e.row.text, []byte(`"kind":"`+stagekind.Tune+`"`)) { // avoids decoding the trial stages
				studies = append(studies, asRecord[wire.Stage](e.row))
			}
		}
	}
	studies = slices.DeleteFunc(studies, func(s *wire.Stage) bool { return s.Kind != stagekind.Tune })
	slices.SortFunc(studies, func(a, b *wire.Stage) int {
		return cmp.Or(cmp.Compare(b.CreateIndex, a.CreateIndex), cmp.Compare(b.Job, a.Job), cmp.Compare(b.Name, a.Name))
	})
	if limit > 0 && len(studies) > limit {
		return studies[:limit]
	}
	return studies
}

// StudyOf finds a job's study.
func (v *View) StudyOf(w *Watch, job string) (*wire.Stage, bool) {
	s, ok := v.Stage(w, job, jobfile.StudyStage)
	return s, ok && s.Kind == stagekind.Tune
}

// StudyView returns the user-facing view of a study. If table is true, it includes a table of the trials.
func StudyView(v *View, w *Watch, s *wire.Stage, table bool) wire.StudyView {
	view := wire.StudyView{Job: s.Job, Status: s.Status, Reason: s.Reason}
	if j, ok := v.Job(w, s.Job); ok {
		view.Name = j.Name
		view.Submitted = j.Submitted
	}
	var set wire.TuneSettings
	if json.Unmarshal(s.Settings, &set) == nil {
		view.Sampler = set.Tune.Sampler
		view.Trials = set.Tune.Trials
	}
	trials := trialsOf(v, w, s, table)
	for _, t := range trials {
		if t.Status.Final() {
			view.Ended++
		}
		switch t.Status {
		case wire.Failed:
			view.Failed++
		case wire.Running:
			view.Running++
		case wire.Pending, wire.Done, wire.Stopped:
		}
	}
	if view.Running > 0 && s.Status == wire.Pending {
		view.Status = wire.Running
		view.Reason = ""
	}
	markBestTrial(&view, trials, s.Result)
	if table {
		view.Table = trials
	}
	return view
}

// trialsOf returns a study's trials, ordered by number. A trial has one stage per rung, and the last rung determines
// its status. If nodes is true, each trial also lists the workers of its last rung.
func trialsOf(v *View, w *Watch, s *wire.Stage, nodes bool) []wire.TrialView {
	found := map[int]*wire.TrialView{}
	for _, part := range v.Parts(w, s.Job, s.Name) { // the rungs of a trial come in order
		var set wire.TrialSettings
		var result struct{ wire.Trial }
		if json.Unmarshal(part.Settings, &set) != nil {
			continue
		}
		t := found[set.Number]
		if t == nil {
			t = &wire.TrialView{Number: set.Number, Params: set.Params}
			found[set.Number] = t
		}
		t.Rung = set.Rung
		t.Status = part.Status
		t.Reason = part.Reason
		t.Reused = part.Reused
		t.Nodes = nil
		if t.Started == 0 {
			t.Started = part.Started
		}
		t.Ended = part.Ended
		if part.Status == wire.Done && json.Unmarshal(part.Result, &result) == nil {
			t.Value = &result.Value
			t.Epochs = result.Epochs
		}
		if nodes {
			t.Nodes = nodesOf(v.Tasks(w, part.Job, part.Name))
		}
	}
	trials := make([]wire.TrialView, 0, len(found))
	for _, n := range slices.Sorted(maps.Keys(found)) {
		trials = append(trials, *found[n])
	}
	return trials
}

func nodesOf(tasks []*wire.Task) (nodes []string) {
	for _, k := range tasks {
		if k.Node != "" {
			nodes = append(nodes, k.Node)
		}
	}
	return nodes
}

// markBestTrial marks the best trial. It uses the study's result if there is one, and otherwise the best trial so far
// that has not failed.
func markBestTrial(view *wire.StudyView, trials []wire.TrialView, result json.RawMessage) {
	best := slices.MaxFunc(append([]wire.TrialView{{}}, trials...), func(a, b wire.TrialView) int {
		if !canBeBest(a) || !canBeBest(b) {
			return cmp.Compare(btoi(canBeBest(a)), btoi(canBeBest(b)))
		}
		return cmp.Or(cmp.Compare(*a.Value, *b.Value), cmp.Compare(b.Number, a.Number))
	})
	var study struct{ Tune *wire.Tuned }
	if json.Unmarshal(result, &study) == nil && study.Tune != nil {
		view.Importance = study.Tune.Importance
		if k := slices.IndexFunc(trials, func(t wire.TrialView) bool { return t.Number == study.Tune.Number }); k >= 0 {
			best = trials[k]
		}
	}
	if !canBeBest(best) {
		return
	}
	view.Best = &wire.Trial{Number: best.Number, Rung: best.Rung, Epochs: best.Epochs, Value: *best.Value, Params: best.Params}
	for k := range trials {
		trials[k].Best = trials[k].Number == best.Number
	}
}

// canBeBest reports whether a trial has a value and has not failed.
func canBeBest(t wire.TrialView) bool { return t.Value != nil && t.Status != wire.Failed }

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}
