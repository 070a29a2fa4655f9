package routes

import (
	"maps"
	"net/http"
	"reflect"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/runs"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// maxCompared is the maximum number of jobs in a comparison.
const maxCompared = 500

// compareJobs returns the metrics of several jobs, and the settings in which they differ. The request either lists the
// jobs, or selects the newest jobs with a name.
func (a *api) compareJobs(r *http.Request, v *state.View, on *state.Watch) (wire.Comparison, error) {
	refs := r.URL.Query()["job"]
	name := r.URL.Query().Get("name")
	curves := r.URL.Query().Get("epochs") != "no"
	if (len(refs) == 0) == (name == "") || len(refs) > maxCompared {
		return wire.Comparison{}, service.Invalid("parameter \"job\" is given %d times: either specify 1 to %d jobs to compare, each with job=JOB, or use name=NAME to compare all runs with that name", len(refs), maxCompared)
	}
	if name != "" {
		for _, j := range v.JobsNamed(on, name, maxJobs) {
			refs = append(refs, j.ID)
		}
	}
	c := wire.Comparison{Runs: []wire.ComparedRun{}}
	var settings, effective []map[string]any
	var all []runs.Settings
	for _, ref := range refs {
		j, err := service.FindJob(v, on, ref)
		if err != nil {
			return wire.Comparison{}, err
		}
		if slices.ContainsFunc(c.Runs, func(r wire.ComparedRun) bool { return r.ID == j.ID }) {
			return wire.Comparison{}, service.Invalid("job %s is given twice", j.ID)
		}
		run, result := runs.Of(v, on, j)
		if !curves {
			run.Epochs = nil
		}
		c.Runs = append(c.Runs, run)
		found := runs.SettingsOf(j, result)
		settings = append(settings, found.Stored)
		effective = append(effective, found.Effective)
		all = append(all, found)
	}
	c.Settings = differentSettings(settings)
	c.Effective = differentSettings(effective)
	runs.MarkIncidental(c.Effective, all)
	return c, nil
}

// differentSettings returns the settings whose values differ between runs, sorted by key. It ignores runs whose
// settings are nil.
func differentSettings(all []map[string]any) []wire.ComparedSetting {
	keys := map[string]bool{}
	for _, run := range all {
		for key := range run {
			keys[key] = true
		}
	}
	different := []wire.ComparedSetting{}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		s := wire.ComparedSetting{Key: key, Values: make([]any, len(all))}
		differ := false
		first := -1
		for k, run := range all {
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
