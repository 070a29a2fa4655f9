package state

import (
	"fmt"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// putBackup records a successful backup, unless a newer backup is already recorded.
func (t *tx) putBackup(c wire.PutBackup) (string, *wire.Error) {
	recorded := firstRecord[wire.Backup](t.Txn, tableBackups, "id", "newest")
	if recorded != nil && recorded.Taken >= c.Backup.Taken {
		return "", nil
	}
	t.put(tableBackups, &c.Backup)
	return "", nil
}

// Backup returns the cluster's newest successful backup, or nil.
func (v *View) Backup() *wire.Backup {
	return firstRecord[wire.Backup](v.txn, tableBackups, "id", "newest")
}

// Empty reports whether the state has no jobs, schedules, models, attempts or journal entries.
func (v *View) Empty() bool {
	return firstRecord[wire.Job](v.txn, tableJobs, "id") == nil &&
		firstRecord[wire.Schedule](v.txn, tableSchedules, "id") == nil &&
		firstRecord[wire.Model](v.txn, tableModels, "id") == nil &&
		v.AttemptLog().Last == 0 &&
		len(v.Journals()) == 0
}

// Contents counts the main kinds of records, to summarize a snapshot for users.
func (v *View) Contents() wire.SnapshotContents {
	c := wire.SnapshotContents{
		OpenJobs:    len(v.OpenJobs()),
		Schedules:   len(v.Schedules(nil)),
		Deployments: len(v.Deployments(nil)),
		SigningKeys: len(v.Keys(nil)),
		Attempts:    v.AttemptLog().Last,
	}
	for range eachRecord[wire.Job](v, tableJobs, "id") {
		c.Jobs++
	}
	for range eachRecord[wire.ModelVersion](v, tableVersions, "id") {
		c.Versions++
	}
	return c
}

// Checkpoints lists the newest checkpoint of each unfinished stage of an open job.
func (v *View) Checkpoints() (all []Reference) {
	for _, j := range v.OpenJobs() {
		for _, s := range v.Stages(nil, j.ID) {
			if s.Checkpoint != nil && !s.Status.Final() {
				all = append(all, Reference{
					Hash:    s.Checkpoint.Hash,
					Content: stagekind.ContentLearned,
					What:    fmt.Sprintf("checkpoint of stage %s of job %s", s.Name, j.ID),
				})
			}
		}
	}
	return all
}
