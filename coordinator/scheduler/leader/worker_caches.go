package leader

import "cohort/coordinator/wire"

// SetErased sets the latest student erasure that workers must carry out; see wire.RenewReply.
func (l *Leases) SetErased(through uint64) { l.erased.Store(through) }

// recordCache records the erasure for which a worker has emptied its cache.
func (l *Leases) recordCache(id string, r wire.RenewRequest) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if r.Erased == nil {
		return
	}
	if *r.Erased > l.erased.Load() {
		return // the index belongs to the cluster that the worker served before a restore
	}
	l.caches[id] = *r.Erased
}

// CacheErased returns the latest erasure for which a worker is known to have emptied its cache.
func (l *Leases) CacheErased(id string) (through uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.caches[id]
}
