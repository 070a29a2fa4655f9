package attempts

import (
	"context"
	"time"

	"cohort/dataplane/support/sleep"
)

// Parameters of group commit. A Raft command costs two disk syncs on every coordinator, however few attempts it holds.
const (
	commitInterval = 4 * time.Millisecond   // minimum time between the starts of two commands while requests keep arriving
	maxIdleWaits   = 3                      // pacing is suspended after this many consecutive waits that gained no request
	pacingPause    = 250 * time.Millisecond // how long pacing is suspended
)

// pacer delays a Raft command that closely follows the previous command, so that more requests share it. The delay
// gains nothing if requests are rare, or if a few clients each wait for their response. The pacer detects this, and
// stops delaying for pacingPause.
type pacer struct {
	lastStart   time.Time // start of the previous command
	idleWaits   int       // number of consecutive waits in which no request arrived during the second half
	pausedUntil time.Time
}

// fill blocks until the next command is due. gather adds the waiting requests to that command, and reports whether
// there were any and whether the command is full. fill returns early if the command is full, and does not wait while
// pacing is paused.
func (p *pacer) fill(ctx context.Context, gather func() (grew, full bool)) {
	defer func() { p.lastStart = time.Now() }()
	now := time.Now()
	due := p.lastStart.Add(commitInterval)
	isDue := !now.Before(due)
	isPaused := now.Before(p.pausedUntil)
	_, full := gather()
	if full || isDue || isPaused {
		return
	}

	// Wait in two halves. The wait counts as useful only if a request arrives during the second half.
	sleep.For(ctx, time.Until(due)-commitInterval/2)
	_, full = gather()
	if full {
		return
	}
	sleep.For(ctx, time.Until(due))
	grew, _ := gather()
	if grew {
		p.idleWaits = 0
		return
	}

	p.idleWaits++
	if p.idleWaits == maxIdleWaits {
		p.idleWaits = 0
		p.pausedUntil = time.Now().Add(pacingPause)
	}
}
