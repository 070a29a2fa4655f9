package state

import (
	"slices"
	"strings"

	"cohort/coordinator/wire"
)

// maxCandidates is the maximum number of IDs returned for an ambiguous reference.
const maxCandidates = 10

// FindJob finds a job by ID, name (the newest job wins), unique ID prefix or nickname. If the prefix or nickname is
// ambiguous, it returns no job and up to maxCandidates matching IDs.
func (v *View) FindJob(w *Watch, ref string) (j *wire.Job, candidates []string) {
	if j, ok := v.Job(w, ref); ok {
		return j, nil
	}
	if named := v.JobsNamed(w, ref, 1); len(named) > 0 {
		return named[0], nil
	}
	if j := firstRecord[wire.Job](v.txn, tableJobs, "nickname", ref); j != nil {
		return v.FindJob(w, j.ID) // reads the job again, to add it to w
	}
	id, candidates := findPrefix(v, tableJobs, "id", ref, func(j *wire.Job) string { return j.ID })
	if id == "" && candidates == nil {
		id, candidates = v.findDefaultNickname(ref)
	}
	if id != "" {
		j, _ = v.Job(w, id)
	}
	return j, candidates
}

// PreferActive returns the newest unfinished job with the name ref, if FindJob has found the finished job j by that name. Otherwise
// it returns j.
func (v *View) PreferActive(j *wire.Job, ref string) *wire.Job {
	if j.ID == ref || j.Name != ref || !j.Status.Final() {
		return j
	}
	for _, open := range slices.Backward(v.OpenJobs()) {
		if open.Name == ref {
			return open
		}
	}
	return j
}

// FindDataset finds a dataset by ID or unique ID prefix. It reports ambiguity like FindJob.
func (v *View) FindDataset(w *Watch, ref string) (d *wire.Dataset, candidates []string) {
	if d, ok := v.Dataset(w, ref); ok {
		return d, nil
	}
	id, candidates := findPrefix(v, tableDatasets, "id", ref, func(d *wire.Dataset) string { return d.ID })
	if id != "" {
		d, _ = v.Dataset(w, id)
	}
	return d, candidates
}

// FindFeatureSet finds a feature set by ID, pipeline name (the newest set wins) or unique ID prefix. It reports
// ambiguity like FindJob.
func (v *View) FindFeatureSet(w *Watch, ref string) (f *wire.FeatureSet, candidates []string) {
	if f, ok := v.FeatureSet(w, ref); ok {
		return f, nil
	}
	id, candidates := findPrefix(v, tableFeatures, "set", ref, func(f *wire.FeatureSet) string { return f.ID })
	if id != "" {
		f, _ = v.FeatureSet(w, id)
	}
	return f, candidates
}

// FindAlert finds an incident by ID or unique ID prefix. It reports ambiguity like FindJob.
func (v *View) FindAlert(w *Watch, ref string) (a *wire.Alert, candidates []string) {
	if a, ok := v.Alert(w, ref); ok {
		return a, nil
	}
	id, candidates := findPrefix(v, tableAlerts, "id", ref, func(a *wire.Alert) string { return a.ID })
	if id != "" {
		a, _ = v.Alert(w, id)
	}
	return a, candidates
}

// FindSilence finds a silence by ID or unique ID prefix. It reports ambiguity like FindJob.
func (v *View) FindSilence(w *Watch, ref string) (s *wire.Silence, candidates []string) {
	if s, ok := getRecord[wire.Silence](v, w, tableSilences, ref); ok {
		return s, nil
	}
	id, candidates := findPrefix(v, tableSilences, "id", ref, func(s *wire.Silence) string { return s.ID })
	if id != "" {
		s, _ = getRecord[wire.Silence](v, w, tableSilences, id)
	}
	return s, candidates
}

// findPrefix searches an index for IDs that begin with prefix. It returns the ID if there is exactly one, and otherwise
// up to maxCandidates IDs as candidates.
func findPrefix[T any](v *View, table, index, prefix string, idOf func(*T) string) (id string, candidates []string) {
	if prefix == "" {
		return "", nil
	}
	it := must(v.txn.LowerBound(table, index, prefix))
	for r := it.Next(); r != nil && len(candidates) < maxCandidates; r = it.Next() {
		found := idOf(r.(*T))
		if !strings.HasPrefix(found, prefix) {
			break
		}
		if !slices.Contains(candidates, found) { // several pipelines may have made the same feature set
			candidates = append(candidates, found)
		}
	}
	if len(candidates) == 1 {
		return candidates[0], nil
	}
	return "", candidates
}

// JobFilter selects jobs. An empty field matches any job.
type JobFilter struct {
	Name    string // exact job name
	Owner   string // exact owner
	Search  string // case-insensitive substring of the ID, note or chosen nickname, or a whole default nickname
	Status  wire.Status
	Since   int64  // earliest submission time, in Unix milliseconds
	Before  uint64 // only jobs created before this Raft index
	Starred bool

	OmitReplicas   bool // omit the jobs that run the replicas of deployed models
	OmitBenchmarks bool
}

// matches reports whether a job passes the filter, ignoring Name. Search must be in lower case.
func (f JobFilter) matches(j *wire.Job) bool {
	switch {
	case j.Submitted < f.Since:
		return false
	case f.Status != "" && j.Status != f.Status:
		return false
	case f.Owner != "" && j.Owner != f.Owner:
		return false
	case f.Before > 0 && j.CreateIndex >= f.Before:
		return false
	case f.OmitReplicas && j.Kind == kindServe:
		return false
	case f.OmitBenchmarks && j.Role == wire.Benchmark:
		return false
	case f.Starred && !j.Marks.Starred:
		return false
	}

	containsSearch := func(text string) bool { return strings.Contains(strings.ToLower(text), f.Search) }
	if containsSearch(j.ID) || containsSearch(j.Marks.Note) || containsSearch(j.Marks.Nickname) {
		return true
	}
	// A default nickname must match in full, since a substring would match unrelated jobs.
	return strings.Contains(f.Search, "-") && j.NicknameOrDefault() == f.Search
}

// clockSkew is the assumed maximum difference between the clocks of two leaders, in milliseconds.
const clockSkew = 60_000

// JobsWith lists up to limit jobs that match f, newest first. A limit of 0 means all.
func (v *View) JobsWith(w *Watch, f JobFilter, limit int) (found []*wire.Job) {
	index := "age"
	args := []any{}
	switch {
	case f.Name != "":
		index = "name"
		args = []any{f.Name}
	case f.Status != "":
		index = "status"
		args = []any{string(f.Status)}
	}

	f.Search = strings.ToLower(strings.TrimSpace(f.Search))
	it := v.scanBackward(w, tableJobs, index, args...)
	for r := it.Next(); r != nil && (limit == 0 || len(found) < limit); r = it.Next() {
		j := r.(*wire.Job)
		if j.Submitted < f.Since-clockSkew {
			break // jobs are in log order, so even with clock skew all remaining jobs are older than f.Since
		}
		if f.matches(j) {
			found = append(found, j)
		}
	}
	return found
}

// ActiveJobs lists the running jobs and then the pending jobs, each newest first. It excludes serve jobs.
func (v *View) ActiveJobs(w *Watch) []*wire.Job {
	jobs := v.JobsWith(w, JobFilter{Status: wire.Running}, 0)
	pending := v.JobsWith(w, JobFilter{Status: wire.Pending}, 0)
	jobs = append(jobs, pending...)
	return slices.DeleteFunc(jobs, func(j *wire.Job) bool { return j.Kind == kindServe })
}
