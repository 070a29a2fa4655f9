package leader

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// Leases records when each worker last renewed its lease. It exists only in the leader's memory.
type Leases struct {
	consensus *consensus.Node
	state     *state.Store
	length    time.Duration
	erased    atomic.Uint64 // identifies the latest student erasure that workers must carry out

	mu         sync.Mutex           // guards the fields below
	renewed    map[string]time.Time // time of the last renewal or registration, by node
	expired    map[string]string    // session whose lease has expired, by node
	gossipDead map[string]bool      // nodes that gossip has declared dead
	usage      map[string]workerUsage
	caches     map[string]uint64 // the last wire.RenewRequest.Erased, by node; it stays true after a reset
	// registrations has the recent changes of process, by node.
	registrations map[string][]registration
	checked       time.Time // time of the last call of extendAfterPause; zero after a reset
}

func newLeases(c *consensus.Node, s *state.Store, length time.Duration) *Leases {
	return &Leases{
		consensus:  c,
		state:      s,
		length:     length,
		renewed:    map[string]time.Time{},
		expired:    map[string]string{},
		gossipDead: map[string]bool{},
		usage:      map[string]workerUsage{},
		caches:     map[string]uint64{},

		registrations: map[string][]registration{},
	}
}

// Length returns how long a lease lasts after a renewal.
func (l *Leases) Length() time.Duration { return l.length }

// reset gives every worker a full lease. A new leader must do this, because it does not know about the renewals that
// its predecessor received.
func (l *Leases) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.renewed)
	clear(l.expired)
	clear(l.gossipDead)
	clear(l.usage)
	l.checked = time.Time{}
}

// maxCheckGap is the maximum time between two lease checks on a healthy leader.
const maxCheckGap = 4 * tick

// extendAfterPause must be called before each search for expired leases. If the leader itself was paused, it could not
// receive renewals, so extendAfterPause extends every lease by the length of the pause.
func (l *Leases) extendAfterPause() {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	pause := now.Sub(l.checked)
	wasPaused := !l.checked.IsZero() && pause > maxCheckGap
	if wasPaused {
		for id, renewed := range l.renewed {
			extended := renewed.Add(pause)
			if extended.After(now) {
				extended = now
			}
			l.renewed[id] = extended
		}
	}
	l.checked = now
}

// Registered starts the lease of a worker that has just registered.
func (l *Leases) Registered(id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.renewed[id] = time.Now()
	delete(l.gossipDead, id)
}

// Renew renews a worker's lease. The reply lists the tasks that the worker reported but no longer owns, which it must
// stop. The reply has Gone set if the worker must register again, because its session is unknown or its lease has
// expired.
func (l *Leases) Renew(ctx context.Context, id string, r wire.RenewRequest) (wire.RenewReply, error) {
	if err := l.consensus.VerifyLeader(ctx); err != nil {
		return wire.RenewReply{}, err
	}
	v := l.state.Read()
	n, ok := v.Node(nil, id)
	if !ok || n.Session != r.Session || n.Status == wire.NodeDown {
		return wire.RenewReply{Gone: true}, nil
	}
	if renewed := l.renew(id, r.Session); !renewed {
		return wire.RenewReply{Gone: true}, nil
	}
	l.recordUsage(id, r)
	l.recordCache(id, r)

	reply := wire.RenewReply{Lost: []wire.TokenOf{}, Level: v.Level(), Erased: l.erased.Load()}
	for _, held := range r.Tasks {
		k, ok := v.Task(nil, held.Task)
		stillOwned := ok && k.Status == wire.Running && k.Node == id && k.Token == held.Token
		if !stillOwned {
			reply.Lost = append(reply.Lost, held)
		}
	}
	return reply, nil
}

// renew records a renewal and returns true. It returns false if the session's lease was already found to be expired,
// because the command that marks the worker as down is then in flight.
func (l *Leases) renew(id, session string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.expired[id] == session {
		return false
	}
	l.renewed[id] = time.Now()
	delete(l.gossipDead, id)
	return true
}

// recordGossip records whether gossip considers a worker to be alive.
func (l *Leases) recordGossip(id string, alive bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if alive {
		delete(l.gossipDead, id)
		return
	}
	l.gossipDead[id] = true
}

// lastRenewal returns when a worker last renewed its lease. If that is not known, a full lease
// begins now. The caller holds mu.
func (l *Leases) lastRenewal(id string) time.Time {
	if _, ok := l.renewed[id]; !ok {
		l.renewed[id] = time.Now()
	}
	return l.renewed[id]
}

// IsHeld reports whether a worker's lease has not expired.
func (l *Leases) IsHeld(id string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	at, known := l.renewed[id] // a worker that is down has no entry
	return known && time.Since(at) < l.length
}

// gossipMargin is how overdue a worker's renewal must be before the leader trusts gossip's report that the worker is
// dead.
const gossipMargin = time.Second

// renewalsPerLease is how often a worker renews its lease within one lease period.
const renewalsPerLease = 3

// findExpired returns the workers whose leases have expired, each with the reason. It records their sessions, so that
// later renewals are rejected. It also deletes the records of workers that are already down.
//
// If gossip reports a worker as dead and the worker has missed a renewal, its lease ends early. This applies only if
// all its tasks belong to distributed training runs in which other workers are waiting for it. Any other worker keeps
// its full lease, because the gossip report may be wrong and the worker may still finish its tasks.
func (l *Leases) findExpired(v *state.View) map[*wire.Node]string {
	l.mu.Lock()
	defer l.mu.Unlock()
	reasons := map[*wire.Node]string{}
	for _, n := range v.Nodes(nil) {
		if n.Status == wire.NodeDown {
			delete(l.renewed, n.ID)
			delete(l.expired, n.ID)
			delete(l.usage, n.ID)
			delete(l.registrations, n.ID)
			continue
		}
		silent := time.Since(l.lastRenewal(n.ID))
		missedRenewal := silent > l.length/renewalsPerLease+gossipMargin
		switch {
		case silent > l.length:
			reasons[n] = "no lease renewal for " + silent.Round(100*time.Millisecond).String()
		case l.gossipDead[n.ID] && missedRenewal && trainsWithOthers(v, n.ID):
			reasons[n] = "gossip reports it as down, and it is not renewing its lease"
		default:
			continue
		}
		if n.Status == wire.NodeDraining {
			reasons[n] = wire.ReasonLeft + ": " + n.Reason
		}
		l.expired[n.ID] = n.Session
	}
	return reasons
}

// trainsWithOthers reports whether every task of a worker trains together with tasks on other workers. It returns true
// for a worker without tasks.
func trainsWithOthers(v *state.View, node string) bool {
	for _, k := range v.TasksOf(nil, node) {
		if !hasPeerOnOtherNode(v, k, node) {
			return false
		}
	}
	return true
}

// hasPeerOnOtherNode reports whether a task belongs to a gang or an elastic stage that also runs on another node.
func hasPeerOnOtherNode(v *state.View, k *wire.Task, node string) bool {
	s, ok := v.Stage(nil, k.Job, k.Stage)
	if !ok || (s.Run != jobfile.Gang && s.Run != jobfile.Elastic) {
		return false
	}
	for peer := range v.RunningTasks(k.Job, k.Stage) {
		if peer.Node != node {
			return true
		}
	}
	return false
}
