package gateway

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"cohort/coordinator/student/advice"
	"cohort/coordinator/wire"
)

// table is the routing table, which maps models to replicas. A table is immutable. Its successor reuses the replica
// objects that still exist, so that their counters are preserved.
type table struct {
	models       map[string]*model // by name
	defaultModel string            // gets the requests that name no model; it may be stopped, or empty
	stateChanged <-chan struct{}   // closed by the first state change that the table may not reflect
}

// isOutdated reports whether the state has changed since the table was built.
func (t *table) isOutdated() bool {
	select {
	case <-t.stateChanged:
		return true
	default:
		return false
	}
}

// model is a deployed model.
type model struct {
	name   string
	routes []wire.Route       // sorted by version
	pools  map[int][]*replica // by version, sorted by address
	lostAt time.Time          // when the model lost its last replica (see replicaLossTime); zero if it has a replica
	sample *latencySample     // nil unless a new version's latency is being checked

	findStarter sync.Once // sets hasStarter
	hasStarter  bool
}

// replica is a process that serves a version of a model at one address.
type replica struct {
	version        int
	addr           string
	outstanding    atomic.Int64 // number of requests in flight
	penalizedUntil atomic.Int64 // the replica is tried last until this time, in Unix nanoseconds
	downUntil      atomic.Int64 // the replica is skipped until this time after a failed dial, in Unix nanoseconds
	lastResponse   atomic.Int64 // time of the last response, in Unix nanoseconds
	offersStreams  atomic.Bool  // the replica accepts step streams; see wire.StepProtocol
	noStreamsUntil atomic.Int64 // steps use HTTP until this time after a failed upgrade, in Unix nanoseconds
	latency        latency
}

// noteResponse records that the replica has responded, and clears its penalties.
func (r *replica) noteResponse() {
	r.penalizedUntil.Store(0)
	r.downUntil.Store(0)
	r.lastResponse.Store(time.Now().UnixNano())
}

// markDown makes requests skip this replica for downTime. Otherwise thousands of waiting requests might each try to
// connect to it.
func (r *replica) markDown() { r.downUntil.Store(time.Now().Add(downTime).UnixNano()) }

// isDown reports whether the replica must be skipped at the given time, in Unix nanoseconds.
func (r *replica) isDown(now int64) bool { return r.downUntil.Load() > now }

// penalize makes requests try this replica last for a while, because it has failed.
func (r *replica) penalize() { r.penalizedUntil.Store(time.Now().Add(penaltyTime).UnixNano()) }

// isPenalized reports whether the replica must be tried last at the given time, in Unix nanoseconds.
func (r *replica) isPenalized(now int64) bool { return r.penalizedUntil.Load() > now }

// newTable builds a routing table from the deployments. The first deployment with replicas or routes is the default
// model, unless a stopped model keeps that role. old may be nil.
func newTable(old *table, deployments []Deployed) *table {
	t := &table{models: map[string]*model{}}
	for _, d := range deployments {
		if d.KeepsDefault {
			t.defaultModel = d.Model
		}
		if len(d.Routes) == 0 && len(d.Replicas) == 0 {
			continue // the deployment has ended
		}
		m := &model{name: d.Model, pools: map[int][]*replica{}}
		m.routes = slices.SortedFunc(slices.Values(d.Routes), func(a, b wire.Route) int { return cmp.Compare(a.Version, b.Version) })
		for v, addrs := range d.Replicas {
			for _, addr := range slices.Sorted(slices.Values(addrs)) {
				m.pools[v] = append(m.pools[v], old.reuseReplica(d.Model, v, addr))
			}
		}
		m.lostAt = old.replicaLossTime(m)
		m.sample = old.reuseSample(d.Model, d.Trial)
		t.models[d.Model] = m
		if t.defaultModel == "" {
			t.defaultModel = d.Model
		}
	}
	return t
}

// replicaLossTime returns when m lost its last replica, or the zero time if m has a replica. m belongs to the new
// table. The receiver is the previous table, and may be nil.
//
// A new model without replicas counts as having just lost them, because a starting coordinator may learn about a model
// before it learns about the replicas.
func (t *table) replicaLossTime(m *model) time.Time {
	if m.hasReplica() {
		return time.Time{}
	}
	var previous *model
	if t != nil {
		previous = t.models[m.name]
	}
	if previous == nil || previous.hasReplica() {
		return time.Now()
	}
	return previous.lostAt
}

// reuseReplica returns the replica that t has at an address, or a new one. t may be nil.
func (t *table) reuseReplica(name string, version int, addr string) *replica {
	if t != nil && t.models[name] != nil {
		for _, r := range t.models[name].pools[version] {
			if r.addr == addr {
				return r
			}
		}
	}
	return &replica{version: version, addr: addr}
}

// hasAddr reports whether a replica serves at an address.
func (t *table) hasAddr(addr string) bool {
	for _, m := range t.models {
		for _, pool := range m.pools {
			if slices.ContainsFunc(pool, func(r *replica) bool { return r.addr == addr }) {
				return true
			}
		}
	}
	return false
}

// find returns a model by name. An empty name means the default model.
func (t *table) find(name string) (*model, error) {
	m := t.models[cmp.Or(name, t.defaultModel)]
	switch {
	case m != nil:
		return m, nil
	case name != "":
		return nil, apiError(wire.CodeNotFound, "no model %.60q is deployed", name)
	case len(t.models) == 0:
		return nil, apiError(wire.CodeNotFound, "no model is deployed")
	}
	return nil, apiError(wire.CodeNotFound, "the default model %s is stopped: start it, name another model with ?model=NAME, "+
		`or choose another default with "cohort deploy start NAME --default"`, t.defaultModel)
}

// anyServing returns the name of a model that has a replica, preferably the default model. It returns "" if there is none.
func (t *table) anyServing() string {
	if m := t.models[t.defaultModel]; m != nil && m.hasReplica() {
		return m.name
	}
	for name, m := range t.models {
		if m.hasReplica() {
			return name
		}
	}
	return ""
}

// orderVersions returns the versions that have traffic, in the order in which a request tries them.
//
// bucket is the request's traffic bucket, from 0 to 99. Each version owns as many consecutive buckets as its traffic
// percentage. The version that owns bucket comes first, and the others follow by descending percentage. Newer versions
// own higher buckets, so raising the newest version's percentage never moves a student back to an older version.
func (m *model) orderVersions(bucket int) []int {
	routes := slices.DeleteFunc(slices.Clone(m.routes), func(r wire.Route) bool { return r.Percent <= 0 })
	owner := 0
	rangeEnd := 0
	for _, r := range routes {
		rangeEnd += r.Percent
		if bucket < rangeEnd {
			owner = r.Version
			break
		}
	}

	slices.SortStableFunc(routes, func(a, b wire.Route) int {
		ownerFirst := cmp.Compare(orderLast(a.Version != owner), orderLast(b.Version != owner))
		largestFirst := cmp.Compare(b.Percent, a.Percent)
		return cmp.Or(ownerFirst, largestFirst)
	})
	versions := make([]int, len(routes))
	for k, r := range routes {
		versions[k] = r.Version
	}
	return versions
}

// orderLast converts a condition to a sort key, so that the elements for which it is true sort last.
func orderLast(isLast bool) int {
	if isLast {
		return 1
	}
	return 0
}

// hasReplica reports whether a version that has traffic has a replica.
func (m *model) hasReplica() bool {
	return slices.ContainsFunc(m.routes, func(r wire.Route) bool { return r.Percent > 0 && len(m.pools[r.Version]) > 0 })
}

// candidate is a replica with its sort keys.
type candidate struct {
	*replica
	penalized   bool   // the replica failed recently
	versionRank int    // position of its version in the result of orderVersions
	rank        uint64 // rank among the replicas of its version
}

// orderReplicas returns the replicas in the order in which a request tries them. Penalized replicas come last.
// Otherwise the replicas are sorted by version (see orderVersions for bucket), and within a version by ascending rank.
// Finally, avoidSlow may move a slow replica away from the first position.
func (m *model) orderReplicas(bucket int, rank func(*replica) uint64) []*replica {
	now := time.Now().UnixNano()
	var candidates []candidate
	for versionRank, v := range m.orderVersions(bucket) {
		for _, r := range m.pools[v] {
			c := candidate{replica: r, penalized: r.isPenalized(now), versionRank: versionRank, rank: rank(r)}
			candidates = append(candidates, c)
		}
	}
	slices.SortStableFunc(candidates, func(a, b candidate) int {
		return cmp.Or(
			cmp.Compare(orderLast(a.penalized), orderLast(b.penalized)),
			cmp.Compare(a.versionRank, b.versionRank),
			cmp.Compare(a.rank, b.rank),
		)
	})

	ordered := make([]*replica, len(candidates))
	for k, c := range candidates {
		ordered[k] = c.replica
	}
	avoidSlow(ordered, now)
	return ordered
}

// ofVersion returns a copy of the model in which the given version has all of the traffic.
func (m *model) ofVersion(version int) *model {
	return &model{name: m.name, routes: []wire.Route{{Version: version, Percent: 100}}, pools: m.pools}
}

// byLoad orders the replicas for a request that belongs to no student. Within a version, the replicas with the fewest
// outstanding requests come first. Ties are broken pseudo-randomly.
func (m *model) byLoad(requestNumber uint64) []*replica {
	random := advice.Mix(requestNumber)
	bucket := int(random % 100)
	return m.orderReplicas(bucket, func(r *replica) uint64 {
		random = advice.Mix(random)
		load := uint64(r.outstanding.Load())
		tieBreaker := random >> 56 // 8 bits
		return load<<8 | tieBreaker
	})
}

// byStudent orders the replicas for a student by rendezvous hashing. The order is stable while the set of replicas is
// unchanged, so requests reach the replica that has cached the student's state.
func (m *model) byStudent(student string) []*replica {
	return m.orderReplicas(trafficBucket(student), func(r *replica) uint64 { return advice.Hash(student, r.addr) })
}

// trafficBucket returns a student's traffic bucket, from 0 to 99. See orderVersions.
func trafficBucket(student string) int { return int(advice.Hash(student, "") % 100) }
