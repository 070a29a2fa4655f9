package blobrefs

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// rootList has the links in the records of a state, with their descriptions.
type rootList struct {
	links []link
	what  map[string]string // by hash: the first description
	added map[link]bool
}

func (r *rootList) add(hash string, f format, what string, args ...any) {
	l := link{hash, f}
	if r.added[l] {
		return
	}
	r.links, r.added[l] = append(r.links, l), true
	if r.what[hash] == "" {
		r.what[hash] = fmt.Sprintf(what, args...)
	}
}

// findRoots returns the links in the records of a state, the most valuable records first.
func findRoots(v *state.View) *rootList {
	r := &rootList{what: map[string]string{}, added: map[link]bool{}}
	for _, ref := range v.References() {
		r.add(ref.Hash, opaque, "%s", ref.What)
	}
	for _, j := range v.Journals() {
		for _, s := range j.Segments {
			r.add(s.Named, partList, "journal %s", j.Name)
		}
	}
	for _, m := range v.AllVersions() {
		r.addVersion(m)
	}
	for _, d := range v.Datasets(nil) {
		r.add(d.ID, partList, "dataset %s", d.Name)
	}
	for _, f := range v.FeatureSets(nil) {
		r.add(f.ID, featureSet, "feature set %s", f.Name)
	}
	for _, s := range v.Schedules(nil) {
		r.addSchedule(s)
	}
	for _, j := range v.Jobs(nil, 0) {
		for _, s := range v.Stages(nil, j.ID) {
			r.addStage(s)
		}
	}
	for _, outputs := range v.CachedOutputs() {
		for _, name := range slices.Sorted(maps.Keys(outputs)) {
			r.add(outputs[name], formatByName(name), "%s of a cached stage result", name)
		}
	}
	return r
}

func (r *rootList) addVersion(m *wire.ModelVersion) {
	if !m.HasWeights() {
		return
	}
	r.add(m.Manifest, modelManifest, "manifest of model %s@%d", m.Model, m.Version)
	if left := m.Remaining; left != nil {
		const what = "the remaining training data of model %s@%d"
		r.add(left.Dataset, partList, what, m.Model, m.Version)
		r.add(left.Extraction, extraction, what, m.Model, m.Version)
		r.add(left.Folds, opaque, what, m.Model, m.Version)
	}
}

// addSchedule adds the uploads that each run of a schedule reads.
func (r *rootList) addSchedule(s *wire.Schedule) {
	spec, err := jobfile.ParseSpec(s.Name, []byte(s.Spec))
	if err != nil {
		return // it cannot run, for example because its upload was erased
	}
	files := []string{spec.Data.Events, spec.Data.Lookup.File, spec.Split.File}
	for _, stage := range spec.Stages {
		for _, in := range stage.Exec.Inputs {
			files = append(files, in.From)
		}
	}
	for _, file := range files {
		if hash, ok := strings.CutPrefix(file, "sha256:"); ok {
			r.add(hash, opaque, "an uploaded file of schedule %s", s.Name)
		}
	}
}

func (r *rootList) addStage(s *wire.Stage) {
	for _, name := range slices.Sorted(maps.Keys(s.Outputs)) {
		r.add(s.Outputs[name], formatByName(name), "%s of stage %s of job %s", name, s.Name, s.Job)
	}
	if s.Checkpoint != nil {
		r.add(s.Checkpoint.Hash, opaque, "checkpoint of stage %s of job %s", s.Name, s.Job)
	}
	// A job file may refer to a file that was never uploaded. An input is known to have existed once the stage has read
	// it. The inputs of commands are checked at submission.
	if s.Kind != stagekind.Exec && (s.Status != wire.Done || s.Reused != "") {
		return
	}
	for _, inputs := range []map[string]string{s.Resolved, s.Inputs} {
		for _, name := range slices.Sorted(maps.Keys(inputs)) {
			r.add(inputs[name], formatOf(stagekind.Of(s.Kind).Inputs[name]), "input %s of stage %s of job %s", name, s.Name, s.Job)
		}
	}
}

// formatByName returns the format of a stage's output. Cached results do not record the kind of their stage.
func formatByName(output string) format {
	switch output {
	case "dataset":
		return partList
	case "shards":
		return shardSet
	case "features":
		return featureSet
	case "extraction":
		return extraction
	case "manifest":
		return modelManifest
	}
	return opaque
}

func formatOf(c stagekind.Content) format {
	switch c {
	case stagekind.ContentDataset:
		return partList
	case stagekind.ContentShards:
		return shardSet
	case stagekind.ContentFeatures:
		return featureSet
	case stagekind.ContentExtraction:
		return extraction
	default:
		return opaque
	}
}
