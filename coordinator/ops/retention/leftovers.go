package retention

import (
	"errors"
	"time"

	"cohort/coordinator/cluster/state"
)

var errLeftovers = errors.New("unreferenced files cannot be removed yet: they may belong to a job that is about to start")

// leftovers summarizes the leftovers of an erasure: unreferenced blobs that predate the erasure but were used too
// recently to be removed. Finding them requires listing every blob, which is slow. RemoveLeftovers therefore remembers
// the most recently used leftover, and searches again only after that blob's grace period has ended, the blob has been
// used or removed, or a job has been submitted or has ended.
type leftovers struct {
	newest  string // hash of the most recently used leftover, or empty if there are none
	lastUse time.Time
	jobs    uint64 // result of lastJobChange at the time of the search
}

// lateUploads is how long after the end of its job a revoked task may still complete an upload. A divided stage ends while some of
// its members may be repeating a part.
const lateUploads = time.Minute

// findLeftovers returns the leftovers of an erasure. erased is the time at which the erasure ended, in Unix
// milliseconds.
func findLeftovers(found Found, v *state.View, erased int64) leftovers {
	l := leftovers{jobs: lastJobChange(v)}
	for hash, used := range found.LastUse {
		if used.Add(-lateUploads).UnixMilli() <= erased && used.After(l.lastUse) {
			l.newest = hash
			l.lastUse = used
		}
	}
	return l
}

// areWaiting reports whether the newest leftover still exists, is unreferenced and is too recent to remove. A true
// result stays valid after another erasure, because an erasure can only add leftovers.
func (l *leftovers) areWaiting(files Files, v *state.View, grace time.Duration) bool {
	if l.newest == "" || l.jobs != lastJobChange(v) {
		return false
	}
	u, err := files.Usage(l.newest)
	return err == nil && u.Last.Equal(l.lastUse) && u.Last.After(UnusedSince(v, grace, time.Now()))
}

// lastJobChange returns the latest index at which a job was submitted or ended. Such a job may reference a leftover.
func lastJobChange(v *state.View) (index uint64) {
	for _, j := range v.Jobs(nil, 0) {
		index = max(index, j.CreateIndex)
		if j.Status.Final() {
			index = max(index, j.ModifyIndex)
		}
	}
	return index
}
