package state

import (
	"cmp"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// Workers and the leader send commands on behalf of users. Jobs and rollouts therefore remember who asked for them.

const (
	leaderActor  = "leader"
	clusterOwner = "the cluster" // owns the jobs that no user or schedule has started
)

// ownerToStore returns the name if records may have owners, and otherwise "".
func (t *tx) ownerToStore(name string) string {
	switch {
	case t.level() < featurelevel.Owners:
		return ""
	case name == leaderActor:
		return clusterOwner
	}
	return name
}

// ownerOfRun returns the owner of a schedule's run.
func ownerOfRun(s *wire.Schedule, run wire.Firing) string {
	if run.By == wire.ByTrigger {
		return run.Owner
	}
	return "schedule " + s.Name
}

// actAs makes the records that are written until the call of restore name another actor than the command's sender.
func (t *tx) actAs(name string) (restore func()) {
	sender := t.actor
	t.actor = name
	return func() { t.actor = sender }
}

// requester returns on whose behalf a command changes a model. That is the job's owner if a worker sends it. A user who names a
// job remains the requester, so that nobody can act under another's name.
func (t *tx) requester(model, job string) string {
	isWorker := strings.HasPrefix(t.actor, string(wire.RoleWorker)+" ")
	if !isWorker || t.level() < featurelevel.Owners {
		return t.actor
	}
	if job == "" { // a retraining does not name itself
		job = retrainingJob(t, model)
	}
	j := t.job(job)
	if j == nil {
		return t.actor
	}
	return cmp.Or(j.Owner, "job "+j.ID)
}

// attributeMove returns the name and the reason that the history records for the promotion or rollback that a traffic move implies.
func (t *tx) attributeMove(m trafficMove, c wire.MoveTraffic) (name, reason string) {
	d := m.from
	reason = m.promotion.Reason
	switch {
	case m.promotion.Version != d.Next:
		return t.actor, reason
	case c.Auto && d.ForcedBy != "":
		return d.ForcedBy, reason
	case c.Rollback || t.level() < featurelevel.Owners:
		return t.actor, reason
	case d.Forced != "":
		return cmp.Or(d.ForcedBy, t.actor), reason
	case c.Auto:
		return d.StartedBy, cmp.Or(d.StartReason, reason)
	case c.Force || d.StartedBy == "": // the override belongs to the admin who completes the rollout
		return t.actor, reason
	case t.actor != d.StartedBy && t.actor != "":
		reason = joinNonEmpty(": ", "completed by "+t.actor, reason)
	}
	return d.StartedBy, joinNonEmpty("; ", d.StartReason, reason)
}

func joinNonEmpty(separator, first, second string) string {
	if first == "" || second == "" {
		return first + second
	}
	return first + separator + second
}
