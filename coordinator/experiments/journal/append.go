package journal

import (
	"context"
	"fmt"
	"strconv"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

const (
	// commandBytes is the target size of a batched command. A batch is closed once it reaches this size.
	commandBytes = 1 << 20
	// maxTailBytes is the size of the tail, the entries not yet written to a segment, at which appends are rejected. It
	// is reached only if writing segments fails or falls behind.
	maxTailBytes = 16 * tailBytes
)

// submission is an entry that is waiting to be committed.
type submission struct {
	entry  wire.JournalEntry
	what   string
	caller access.Identity
	done   chan result
}

// errIndexInvalid means that the index is no longer valid. Its code makes clients retry.
var errIndexInvalid = &wire.Error{Code: wire.CodeNoLeader, Message: "this coordinator is no longer the leader, or is reloading its journal"}

func (x *index) submit(ctx context.Context, e wire.JournalEntry, what string) (any, error) {
	s := &submission{entry: e, what: what, caller: access.Of(ctx), done: make(chan result, 1)}
	select {
	case x.queue <- s:
	case <-x.ended:
		return nil, errIndexInvalid
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	select {
	case r := <-s.done:
		return r.value, r.err
	case <-ctx.Done():
		return nil, context.Cause(ctx) // the entry may still be committed
	}
}

// commitQueued commits submitted entries until ctx ends. Entries that arrive during a commit are batched into the next
// command. An audited entry always gets its own command.
func (x *index) commitQueued(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case s := <-x.queue:
			var shared []*submission
			for size := 0; s != nil; {
				if s.what != "" {
					x.commit(ctx, []*submission{s})
				} else {
					shared = append(shared, s)
				}
				size += len(s.entry.Data)
				if size >= commandBytes {
					break
				}
				s = x.takeQueued()
			}
			if len(shared) > 0 {
				x.commit(ctx, shared)
			}
		}
	}
}

// takeQueued returns a waiting submission, or nil if there is none.
func (x *index) takeQueued() *submission {
	select {
	case s := <-x.queue:
		return s
	default:
		return nil
	}
}

// commit commits submissions in one command and sends each submission its result.
func (x *index) commit(ctx context.Context, all []*submission) {
	last, err := x.propose(ctx, all)
	results, behind := x.catchUp(x.State.Read()) // even after an error, the command may have been committed
	if behind != nil || !x.isValid() {
		x.end()
		err = errIndexInvalid
	}
	select {
	case x.appended <- struct{}{}:
	default:
	}
	for k, s := range all {
		if err != nil {
			s.done <- result{err: err}
		} else {
			s.done <- results[last-uint64(len(all)-1-k)]
		}
	}
}

// propose commits the entries and returns the sequence number of the last entry.
func (x *index) propose(ctx context.Context, all []*submission) (last uint64, err error) {
	if size := x.State.Read().Journal(x.name).TailBytes; size >= maxTailBytes {
		return 0, &wire.Error{Code: wire.CodeTooMany, Message: fmt.Sprintf("%d MB of journal entries are waiting to be written to files: try again, and check the leader's log", size>>20)}
	}
	c := wire.AppendJournal{Journal: x.name, What: all[0].what}
	for _, s := range all {
		c.Entries = append(c.Entries, s.entry)
	}
	var out wire.Outcome
	if c.What == "" {
		out, err = x.Commit(ctx, wire.CmdAppendJournal, c)
	} else {
		out, err = x.CommitAs(access.With(ctx, all[0].caller), all[0].caller.Name, wire.CmdEditJournal, c)
	}
	if err != nil {
		return 0, service.APIError(err)
	}
	return strconv.ParseUint(out.ID, 10, 64)
}
