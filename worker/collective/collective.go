// Package collective implements all-reduce: it sums int64 vectors across the members of a training
// round. Workers communicate directly over TCP. Integer addition is exact, so neither the order in
// which data arrives nor the number of members affects the result.
package collective

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"cohort/coordinator/wire"
)

// The errors of a group. Those that a member's loss causes come wrapped in a *PeerLostError.
var (
	// ErrClosed says that the group or the hub was closed on this side.
	ErrClosed = errors.New("collective closed")
	// ErrLeft says that a member closed its group while others still needed it.
	ErrLeft = errors.New("member left the round")
	// ErrDiverged says that members do not reduce the same vector: a bug, or members of different
	// versions.
	ErrDiverged = errors.New("members of the training round disagree about the current step")
	// ErrFrame says that what another member sent is not a frame of the protocol.
	ErrFrame = errors.New("bad frame")
	// ErrStale says that this worker has already joined this round or a newer one of the stage.
	ErrStale = errors.New("round is over")
)

// PeerLostError names the member whose loss ended a round.
type PeerLostError struct {
	Rank int    // the member's index in Round.Members
	Task string // its task ID
	Err  error  // why it counts as lost
}

func (e *PeerLostError) Error() string {
	return fmt.Sprintf("lost member %d (%s): %v", e.Rank, e.Task, e.Err)
}

func (e *PeerLostError) Unwrap() error { return e.Err }

// Dial connects to the member listener at addr, within ctx.
type Dial func(ctx context.Context, addr string) (net.Conn, error)

// Config describes one member of a round, and what it needs to join.
type Config struct {
	Round   wire.Round
	Rank    int  // this member's index in Round.Members
	Hub     *Hub // accepts the connections of members of higher rank
	Dial    Dial // connects to members of lower rank
	Timings Timings
	Logger  *slog.Logger
	// Dense makes Reduce use the protocol of the releases before feature level 20, which has no sparse frames. All members
	// must have the same value.
	Dense bool
}

// Timings bound every wait of a group. Zero fields take the defaults.
type Timings struct {
	Join   time.Duration // until all members are connected
	Stall  time.Duration // a member that sends nothing, or takes nothing, for so long is lost
	Linger time.Duration // for which Close waits for the other members to leave too
}

// DefaultTimings returns timings that suit a lease of five seconds: a member that is paused for
// less than its lease stays in the round.
func DefaultTimings() Timings {
	return Timings{Join: 30 * time.Second, Stall: 10 * time.Second, Linger: time.Second}
}

// filled returns the timings with defaults for the fields that are not set.
func (t Timings) filled() Timings {
	d := DefaultTimings()
	if t.Join <= 0 {
		t.Join = d.Join
	}
	if t.Stall <= 0 {
		t.Stall = d.Stall
	}
	if t.Linger <= 0 {
		t.Linger = d.Linger
	}
	return t
}

// abortWait bounds how long a group that failed goes on sending and reading.
const abortWait = 100 * time.Millisecond
