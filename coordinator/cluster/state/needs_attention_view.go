package state

import (
	"cmp"
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

const (
	// failureAge is how long a failed job needs attention: two weeks, in milliseconds.
	failureAge = 14 * 24 * 3_600_000
	// Attention examines at most maxFailures failed jobs, newest first. For each, it examines at most maxLaterRuns jobs
	// with the same name.
	maxFailures  = 500
	maxLaterRuns = 50
)

// Attention returns the items that need a user's attention at the given time (Unix milliseconds), newest first.
func (v *View) Attention(w *Watch, now int64) []wire.Attention {
	all := v.failedJobs(w, now)
	for _, m := range v.Models(w) {
		if a, ok := v.waitingVersion(w, m); ok {
			all = append(slices.DeleteFunc(all, func(failed wire.Attention) bool { return failed.Model == "" && failed.Job == a.Job }), a)
		}
	}
	slices.SortStableFunc(all, func(a, b wire.Attention) int { return cmp.Compare(b.Since, a.Since) })
	return all
}

// failedJobs returns the recent failed jobs that were neither dismissed nor followed by a successful or active run of
// the same name.
func (v *View) failedJobs(w *Watch, now int64) []wire.Attention {
	found := []wire.Attention{}
	seen := map[string]bool{}
	for _, j := range v.JobsWith(w, JobFilter{Status: wire.Failed}, maxFailures) {
		if seen[j.Name] {
			continue
		}
		seen[j.Name] = true
		if j.Marks.Dismissed || now-j.Ended > failureAge {
			continue
		}
		overtaken := slices.ContainsFunc(v.JobsNamed(w, j.Name, maxLaterRuns), func(later *wire.Job) bool {
			return later.CreateIndex > j.CreateIndex && later.Status != wire.Stopped
		})
		if !overtaken {
			a := wire.Attention{Kind: wire.JobFailed, Job: j.ID, Reason: j.Reason, Since: j.Ended}
			if slices.ContainsFunc(v.Stages(nil, j.ID), func(s *wire.Stage) bool { return s.Cause == wire.CauseGate }) {
				a.Kind = wire.JobRefused
			}
			found = append(found, a)
		}
	}
	return found
}

// waitingVersion reports whether a model's newest pipeline version needs attention, and why.
func (v *View) waitingVersion(w *Watch, m *wire.Model) (wire.Attention, bool) {
	version, ok := v.Version(w, m.Name, m.LastTrained())
	if !ok || version.Stage == wire.Production || version.Stage == wire.Archived {
		return wire.Attention{}, false
	}
	d, deployed := v.Deployment(w, m.Name)
	if j, ok := v.Job(w, version.Job); !ok || j.Marks.Dismissed || !j.Status.Final() || (deployed && d.Next == version.Version) {
		return wire.Attention{}, false // the job was dismissed, or the job or the rollout is still in progress
	}
	a := wire.Attention{Kind: wire.Promotable, Job: version.Job, Model: m.Name, Version: version.Version, Reason: "it passes its gates", Since: version.Created}
	e, evaluated := v.Evaluation(w, version.Evaluation)
	// This version belongs to the latest rollout if its serve job was submitted at or after d.Started.
	replicas := v.JobsNamed(w, wire.ServeName(m.Name, version.Version), 1)
	takenBack := deployed && d.Status == wire.RolledBack && len(replicas) > 0 && replicas[0].Submitted >= d.Started
	rolledBack := m.RefuseRolledBack(version)
	switch {
	case takenBack && !d.Undone:
		return wire.Attention{}, false // a user rolled it back
	case takenBack:
		a.Kind = wire.TrafficTakenBack
		a.Reason = d.Reason
		a.Since = d.Moved
	case rolledBack != nil:
		a.Kind = wire.NotPromoted
		a.Reason = rolledBack.Message
	case version.Starter:
		return wire.Attention{}, false // it has no gates, and a failed deployment fails its job
	case !evaluated:
		a.Kind = wire.NotPromoted
		a.Reason = "it has no evaluation"
	case e.Candidate == e.BaselineWeights:
		return wire.Attention{}, false // its weights were in production already
	case e.KeepsStarter(e.Gates):
		return wire.Attention{}, false // the course needs more data, not a user's help
	case slices.ContainsFunc(e.Gates, func(g wire.GateResult) bool { return !g.Pass }):
		a.Kind = wire.NotPromoted
		_, a.Reason = wire.FailedGates(e.Gates)
	case e.Baseline != m.Production:
		a.Kind = wire.NotPromoted
		a.Reason = "it was compared with " + orNone(e.Baseline) + ", but production now has " + orNone(m.Production)
	}
	return a, true
}

// JobsUnderWay lists the running jobs and then the pending jobs, each newest first. It excludes serve jobs.
func (v *View) JobsUnderWay(w *Watch) []*wire.Job {
	open := append(v.JobsWith(w, JobFilter{Status: wire.Running}, 0), v.JobsWith(w, JobFilter{Status: wire.Pending}, 0)...)
	return slices.DeleteFunc(open, func(j *wire.Job) bool { return j.Kind == string(stagekind.Serve) })
}
