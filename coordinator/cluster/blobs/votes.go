package blobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"cohort/coordinator/wire"
)

// votes counts the responses of the coordinators that vote in Raft. For one of them to count, its
// response must be without an error.
type votes struct {
	others          []Member // all other coordinators, also those that do not vote
	voters, yes, no int
	faults          []error // of all coordinators, for the error message
}

// newVotes returns votes that already contain a yes of this coordinator, if it is a voter.
func (s *Store) newVotes() *votes {
	t := &votes{}
	for _, m := range s.Members() {
		if m.Voter {
			t.voters++
		}
		if m.ID != s.ID {
			t.others = append(t.others, m)
		} else if m.Voter {
			t.yes++
		}
	}
	return t
}

func (t *votes) majority() int { return t.voters/2 + 1 }

func (t *votes) count(r response) {
	switch {
	case r.err != nil:
		t.faults = append(t.faults, fmt.Errorf("%s: %w", r.ID, r.err))
	case !r.Voter:
	case r.yes:
		t.yes++
	default:
		t.no++
	}
}

// checkMajority returns nil if a majority of the voters said yes. Otherwise the error begins with
// what, which the number of coordinators follows.
func (t *votes) checkMajority(what string) error {
	if t.yes >= t.majority() {
		return nil
	}
	return t.unavailable(fmt.Sprintf("%s %d of %d coordinators, but %d are required", what, t.yes, t.voters, t.majority()))
}

// unavailable returns an error with the code that tells clients to try again. It contains the
// errors of the coordinators.
func (t *votes) unavailable(what string) error {
	if t.voters == 0 {
		return &wire.Error{Code: wire.CodeNoLeader, Message: "this coordinator has not joined a cluster yet"}
	}
	for k, err := range t.faults {
		what += []string{": ", "; "}[min(k, 1)] + err.Error()
	}
	return &wire.Error{Code: wire.CodeNoLeader, Message: what}
}

// response is a member's response to a query.
type response struct {
	Member
	yes bool
	err error
}

// errNoAddress is the response of a member that cannot be reached.
var errNoAddress = errors.New("its address is unknown")

// queryAll calls query for all members at the same time. The channel of responses is closed after
// the last one. The caller must call stop, which cancels the queries that still run and waits until
// they have ended.
func (s *Store) queryAll(
	ctx context.Context, members []Member, query func(ctx context.Context, c Copies) (bool, error),
) (responses <-chan response, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	all := make(chan response, len(members))
	var wg sync.WaitGroup
	for _, m := range members {
		wg.Go(func() {
			r := response{Member: m, err: errNoAddress}
			if m.Copies != nil {
				r.yes, r.err = query(ctx, m.Copies)
			}
			all <- r
		})
	}
	go func() { // ends with the last response
		wg.Wait()
		close(all)
	}()
	return all, func() {
		cancel()
		wg.Wait()
	}
}

// stallGuard cancels a context when the readers that it wraps were not read for stallTimeout.
type stallGuard struct {
	timer  *time.Timer
	cancel context.CancelFunc
}

// cancelOnStall returns a context with a stallGuard. The caller must call stop.
func cancelOnStall(ctx context.Context) (context.Context, *stallGuard) {
	ctx, cancel := context.WithCancel(ctx)
	return ctx, &stallGuard{time.AfterFunc(stallTimeout, cancel), cancel}
}

func (g *stallGuard) stop() {
	g.timer.Stop()
	g.cancel()
}

// wrap returns r with a Read that restarts the timeout.
func (g *stallGuard) wrap(r io.ReadCloser) io.ReadCloser { return &guardedReader{r, g} }

type guardedReader struct {
	io.ReadCloser
	guard *stallGuard
}

func (r *guardedReader) Read(p []byte) (int, error) {
	r.guard.timer.Reset(stallTimeout)
	return r.ReadCloser.Read(p)
}
