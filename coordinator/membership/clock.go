package membership

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"cohort/coordinator/service"
)

const (
	// clockTimeout bounds the wait for another coordinator's time.
	clockTimeout = 2 * time.Second
	// jumpProbation is the minimum time before a lone coordinator trusts a forward jump of its clock.
	jumpProbation = 12 * time.Hour
)

// ConfirmTime returns an interval that contains the true time if a quorum of the voters has correct clocks. A lone coordinator
// compares its clock with the monotonic clock instead.
func (n *Node) ConfirmTime(ctx context.Context) (service.Interval, error) {
	voters, err := n.Consensus.Voters()
	if err != nil {
		return service.Interval{}, err
	}
	if len(voters) == 1 && voters[0] == n.ID {
		now := n.Now().Round(0)
		return service.Interval{Earliest: n.anchors.earliest(now), Latest: now}, nil
	}
	times := n.readClocks(ctx, voters)
	quorum := len(voters)/2 + 1
	if len(times) < quorum {
		return service.Interval{}, fmt.Errorf("the current time cannot be confirmed by a quorum: only %d of %d coordinators have responded", len(times), len(voters))
	}
	slices.SortFunc(times, time.Time.Compare)
	// Always include the local clock, because the timestamps of this coordinator's files come from it.
	bounds := []time.Time{times[len(times)-quorum], times[quorum-1], n.Now().Round(0)}
	return service.Interval{Earliest: slices.MinFunc(bounds, time.Time.Compare), Latest: slices.MaxFunc(bounds, time.Time.Compare)}, nil
}

// readClocks returns the times of the coordinators that respond.
func (n *Node) readClocks(ctx context.Context, ids []string) []time.Time {
	ctx, cancel := context.WithTimeout(ctx, clockTimeout)
	defer cancel()
	times := make([]time.Time, len(ids))
	var calls sync.WaitGroup
	for k, id := range ids {
		calls.Go(func() {
			if id == n.ID {
				times[k] = n.Now().Round(0)
			} else if addr := n.AddrOf(id); addr != "" {
				if c, err := n.ClientFor(addr).MachineCheckup(ctx); err == nil && c.Node == id {
					times[k] = time.UnixMilli(c.Time)
				}
			}
		})
	}
	calls.Wait()
	return slices.DeleteFunc(times, time.Time.IsZero)
}

// anchors holds two earlier readings of the wall clock, to detect jumps. A jump is trusted once both readings were
// taken after it. Jumps must be trusted eventually, because the wall clock also jumps when a machine resumes from
// suspend.
type anchors struct {
	mu           sync.Mutex // guards the fields below
	older, newer anchor
}

type anchor struct {
	wall      time.Time
	monotonic time.Time
}

func newAnchors(wall time.Time) *anchors {
	first := anchor{wall.Round(0), time.Now()}
	return &anchors{older: first, newer: first}
}

// earliest returns the current time, discounting recent forward jumps of the wall clock.
func (a *anchors) earliest(wall time.Time) time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	if time.Since(a.newer.monotonic) >= jumpProbation {
		a.older, a.newer = a.newer, anchor{wall, time.Now()}
	}
	return slices.MinFunc([]time.Time{wall, a.older.extrapolate(), a.newer.extrapolate()}, time.Time.Compare)
}

func (a anchor) extrapolate() time.Time { return a.wall.Add(time.Since(a.monotonic)) }
