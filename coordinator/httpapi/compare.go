package httpapi

import (
	"encoding/json"
	"maps"
	"net/http"
	"reflect"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/service"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/state"
	"cohort/coordinator/wire"
)

// mostCompared is how many jobs a request may compare.
const mostCompared = 500

// compareJobs answers the metrics of jobs side by side, and the settings that differ. The jobs are those that
// the request lists, or the newest of a name.
func (a *api) compareJobs(w http.ResponseWriter, r *http.Request) error {
	refs, name, curves := r.URL.Query()["job"], r.URL.Query().Get("name"), r.URL.Query().Get("epochs") != "no"
	if (len(refs) == 0) == (name == "") || len(refs) > mostCompared {
		return invalidRequest("job is given %d times: name 1 to %d jobs to compare, each with job=JOB, or all runs of a name with name=NAME", len(refs), mostCompared)
	}
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		refs := refs
		if name != "" {
			for _, j := range v.JobsNamed(on, name, mostJobs) {
				refs = append(refs, j.ID)
			}
		}
		c := wire.Comparison{Runs: []wire.ComparedRun{}}
		var settings []map[string]any
		for _, ref := range refs {
			j, err := service.FindJob(v, on, ref)
			if err != nil {
				return nil, err
			}
			if slices.ContainsFunc(c.Runs, func(r wire.ComparedRun) bool { return r.ID == j.ID }) {
				return nil, invalidRequest("job %s is given twice", j.ID)
			}
			run, result := comparedRun(v, on, j)
			if !curves {
				run.Epochs = nil
			}
			c.Runs = append(c.Runs, run)
			settings = append(settings, settingsOf(j, result))
		}
		c.Settings = differentSettings(settings)
		return c, nil
	})
}

// comparedRun returns the metrics of the model that a job trains, and the job's result.
func comparedRun(v *state.View, on *state.Watch, j *wire.Job) (wire.ComparedRun, map[string]json.RawMessage) {
	run := wire.ComparedRun{ID: j.ID, Name: j.Name, Nickname: j.NicknameOrDefault(), Marks: j.Marks, Status: j.Status, Submitted: j.Submitted, Ended: j.Ended}
	for _, s := range v.Stages(on, j.ID) {
		if s.Kind == stagekind.Train && s.Of == "" {
			run.Stage, run.Epochs = s.Name, v.Epochs(on, s)
		}
	}
	run.Best = wire.BestEpoch(run.Epochs)
	if n := len(run.Epochs); n > 0 {
		run.Last = &run.Epochs[n-1]
	}
	result := state.JobView(v, on, j, 0).Result
	if text := result["test"]; text != nil {
		var test wire.Measures
		if json.Unmarshal(text, &test) == nil {
			run.Test = &test
		}
	}
	return run, result
}

// settingsOf returns a job's settings by key, with those that a study has chosen. It returns nil for a
// file that this release does not read.
func settingsOf(j *wire.Job, result map[string]json.RawMessage) map[string]any {
	spec, err := jobfile.ParseSpec("job file", []byte(j.Spec))
	if err != nil {
		return nil
	}
	var tuned struct {
		Best map[string]json.RawMessage `json:"best"`
	}
	if json.Unmarshal(result["tune"], &tuned) == nil {
		if m, t, err := jobfile.Overlay(spec.Model, spec.Train, tuned.Best); err == nil {
			spec.Model, spec.Train = m, t
		}
	}
	spec.Name = "" // a run has it in a field of its own
	all, err := spec.Settings()
	if err != nil {
		return nil
	}
	for _, key := range []string{"train.lr", "train.batch"} {
		if all[key] == json.Number("0") { // the training chooses it by the size of the data
			delete(all, key)
		}
	}
	return all
}

// differentSettings returns the settings, by key, that not all runs have alike. Runs whose settings
// are nil do not count.
func differentSettings(runs []map[string]any) []wire.ComparedSetting {
	keys := map[string]bool{}
	for _, run := range runs {
		for key := range run {
			keys[key] = true
		}
	}
	different := []wire.ComparedSetting{}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		s, differ := wire.ComparedSetting{Key: key, Values: make([]any, len(runs))}, false
		first := -1
		for k, run := range runs {
			if run == nil {
				continue
			}
			if first < 0 {
				first = k
			}
			s.Values[k] = run[key]
			differ = differ || !reflect.DeepEqual(run[key], s.Values[first])
		}
		if differ {
			different = append(different, s)
		}
	}
	return different
}
