package state

import (
	"fmt"
	"maps"
	"slices"

	"cohort/coordinator/wire"
)

// Reference is a blob that a record of the state needs.
type Reference struct {
	Hash string
	What string // what the blob is, for a person
}

// References lists the blobs that attempts, journals, models, checkpoints, data sets and stages of jobs
// need, in that order.
func (v *View) References() (all []Reference) {
	add := func(hash, format string, args ...any) {
		if hash != "" && hash != wire.ErasedFile {
			all = append(all, Reference{hash, fmt.Sprintf(format, args...)})
		}
	}
	for _, s := range v.AttemptSegments(0) {
		add(s.Hash, "attempts %d to %d", s.First, s.Last)
	}
	for _, j := range v.Journals() {
		for _, s := range j.Segments {
			for _, hash := range []string{s.Records, s.Series, s.Named} {
				add(hash, "entries %d to %d of journal %s", s.First, s.Last, j.Name)
			}
		}
	}
	for e := range eachRecord[tailEntry](v, tableTails, "id") {
		for _, hash := range e.Blobs {
			add(hash, "a file of entry %d of journal %s", e.Seq, e.Journal)
		}
	}
	for m := range eachRecord[wire.ModelVersion](v, tableVersions, "id") {
		if !m.HasWeights() {
			continue
		}
		add(m.Weights, "weights of model %s@%d", m.Model, m.Version)
		add(m.Manifest, "manifest of model %s@%d", m.Model, m.Version)
	}
	for q := range eachRecord[wire.QuestionSums](v, tableQuestions, "id") {
		for _, hash := range q.Blobs() {
			add(hash, "online item statistics of model %s@%d", q.Model, q.Version)
		}
		add(q.Counts, "live answers of model %s@%d", q.Model, q.Version)
	}
	all = append(all, v.Checkpoints()...)
	for _, d := range v.Datasets(nil) {
		add(d.ID, "dataset %s (%s)", d.ID, d.Name)
	}
	for s := range eachRecord[wire.Stage](v, tableStages, "id") {
		for _, name := range slices.Sorted(maps.Keys(s.Outputs)) {
			add(s.Outputs[name], "%s of stage %s of job %s", name, s.Name, s.Job)
		}
	}
	return all
}
