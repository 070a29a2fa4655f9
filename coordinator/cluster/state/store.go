// Package state implements the coordinators' replicated state machine (the Raft FSM). Records are
// stored in go-memdb, are modified only by Apply, and are identical on every replica. See
// DESIGN.md.
package state

import (
	"cmp"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-memdb"

	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
)

// Store holds the state. Raft calls Apply and Restore from one goroutine; all other methods may
// be called from any goroutine at any time.
type Store struct {
	mu      sync.Mutex
	db      *memdb.MemDB
	changed chan struct{} // closed, and replaced, by the next change
	dropped chan struct{} // closed when db is replaced
	applied appliedCommands
	garbage []string // hashes of dropped checkpoints until Garbage is called; not part of the replicated state

	superseded   superseded
	lastDeletion atomic.Uint64 // see LastDeletion
}

// New returns an empty state.
func New() *Store { return newStore(newDatabase()) }

func newStore(db *memdb.MemDB) *Store {
	return &Store{db: db, changed: make(chan struct{}), dropped: make(chan struct{})}
}

func newDatabase() *memdb.MemDB {
	db, err := memdb.NewMemDB(newSchema())
	if err != nil {
		panic(fmt.Sprintf("state: the schema is wrong: %v", err)) // a bug in this package
	}
	return db
}

// Read returns a consistent view of the current state. It does not block writers.
func (s *Store) Read() *View {
	s.mu.Lock()
	defer s.mu.Unlock()
	return &View{txn: s.db.Txn(false), dropped: s.dropped}
}

// Changed returns a channel that is closed by the next applied command or restore. Frequent commands that need no prompt
// decision of the leader do not close it: appending and sealing attempts or journal entries, and storing epoch metrics or
// item sums.
func (s *Store) Changed() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changed
}

// notifyChanged wakes everyone who waits on Changed.
func (s *Store) notifyChanged() {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.changed)
	s.changed = make(chan struct{})
}

// Apply executes the command in a committed log entry and returns its outcome, which is the same on every replica. A
// repeated request ID gets the original outcome. Apply panics on a command that this binary does not know, because
// skipping it would make this replica diverge from the others. Every panic names the log index and the command.
func (s *Store) Apply(index uint64, env wire.Envelope) wire.Outcome {
	defer annotatePanic(index, env.Number)
	return s.apply(index, env)
}

// annotatePanic is deferred, and adds the log index and the command's name to a panic. It omits the command's body, which
// may contain student data. The stack trace still shows the origin of the panic.
func annotatePanic(index uint64, command wire.Number) {
	if value := recover(); value != nil {
		name := cmp.Or(command.Name(), "unknown")
		panic(fmt.Sprintf("cannot apply Raft log index %d, command %s (keep the data directory): %v", index, name, value))
	}
}

// DryRun applies a command to a copy of the store. It returns the resulting state and the command's outcome. The store
// itself does not change, even if the command panics. The copy takes constant time, because it shares the records, which
// are immutable. It has its own locks, counters and watches.
func (s *Store) DryRun(env wire.Envelope) (*View, wire.Outcome) {
	s.mu.Lock()
	copied := newStore(s.db.Snapshot())
	s.mu.Unlock()
	nextIndex := copied.Read().Index() + 1
	out := copied.apply(nextIndex, env)
	return copied.Read(), out
}

func (s *Store) apply(index uint64, env wire.Envelope) wire.Outcome {
	if wakesLeader(env.Number) {
		defer s.notifyChanged()
	}
	s.applied.count(env.Number)

	t := s.begin(index, env)
	if original := t.request(env.Request); original != nil {
		s.applied.record(index, ResultRepeated)
		t.recordOutcome(env.Request, wire.Outcome{}) // keeps the stored outcome, and only advances the index
		return original.Outcome
	}

	id, err := t.apply(env)
	out := wire.Outcome{Index: index, ID: id, Reused: err == nil && t.reused}
	if err != nil {
		// Discard the command's writes, and record the refusal in a new transaction.
		t.Abort()
		t = s.begin(index, env)
		out.Code = err.Code
		out.Error = err.Message
	}

	s.applied.record(index, resultOf(out))
	s.addGarbage(t.garbage)
	s.superseded.add(t.superseded)
	t.recordOutcome(env.Request, out)
	if env.Number == wire.CmdDeleteJobs || t.dropsWeights {
		s.lastDeletion.Store(index)
	}
	return out
}

// begin starts the write transaction of a command.
func (s *Store) begin(index uint64, env wire.Envelope) *tx {
	return &tx{Txn: s.db.Txn(true), index: index, now: env.Time, actor: env.Actor}
}

// wakesLeader reports whether a command closes the Changed channel.
func wakesLeader(command wire.Number) bool {
	switch command {
	case wire.CmdAppendAttempts, wire.CmdSealAttempts, wire.CmdPutEpochs, wire.CmdPutUsage, wire.CmdPutQuestions,
		wire.CmdAppendJournal, wire.CmdEditJournal, wire.CmdSealJournal:
		return false
	default:
		return true
	}
}

// refuseWith returns the error with which a command is rejected. If the command has a request ID, the message becomes
// part of the state and of its hash, so it must not change. service.Refusal rewords such messages for users.
func refuseWith(code wire.Code, format string, args ...any) *wire.Error {
	return &wire.Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// refuseChanged rejects a command because its subject changed after the client had read it. The details end the message.
func refuseChanged(subject, details string) *wire.Error {
	return refuseWith(wire.CodeConflict, "%s%s", phrase.Changed.Format(subject), details)
}

// refuseStaleIndex rejects a command whose check-and-set index is not the index of its subject.
func refuseStaleIndex(subject string, index, checkIndex uint64) *wire.Error {
	return refuseChanged(subject, fmt.Sprintf(": its index is %d, not %d", index, checkIndex))
}
