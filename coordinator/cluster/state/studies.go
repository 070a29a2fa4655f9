package state

import (
	"bytes"
	"cmp"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// Studies lists up to limit studies, newest first. A limit of 0 means all.
func (v *View) Studies(w *Watch, limit int) []*wire.Stage {
	studies := allRecords[wire.Stage](v, w, tableStages, "study")

	// Search the JSON of packed stages first, to avoid decoding the trial stages. False matches are removed below.
	tuneKind := []byte(`"kind":"` + stagekind.Tune + `"`)
	for _, p := range linkedJobs(w, v.txn, linkStudy) {
		for _, e := range p.find(tableStages, "id") {
			if bytes.Contains(e.row.text, tuneKind) {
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
