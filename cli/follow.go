package cli

import (
	"cmp"
	"context"
	"time"

	"cohort/cli/progress"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

const (
	followEvery = 500 * time.Millisecond // polling interval for a followed job
	followAway  = 5 * time.Minute        // maximum time to wait for an unreachable coordinator
)

// A display shows the progress of a followed job.
type display interface {
	Show(j wire.JobView)
	Report(text string)
	End()
}

func (p *program) display() display {
	switch {
	case p.quiet:
		return silent{}
	case p.terminal():
		bars := progress.NewBars(p.err.w, p.color)
		bars.Width = terminalWidth(p.err.w)
		return bars
	default:
		plain := progress.NewPlain(p.err)
		plain.Width = terminalWidth(p.err.w)
		return plain
	}
}

type silent struct{}

func (silent) Show(wire.JobView) {}
func (silent) Report(string)     {}
func (silent) End()              {}

// follow shows a job's progress until the job ends. If the coordinator becomes unreachable, follow waits for it,
// because training continues in the meantime.
func (p *program) follow(ctx context.Context, api *client.Client, id string) (wire.JobView, error) {
	return p.followNotingOutages(ctx, api, id, func() {})
}

// followNotingOutages is like follow, and calls onOutage whenever the cluster becomes unreachable.
func (p *program) followNotingOutages(ctx context.Context, api *client.Client, id string, onOutage func()) (wire.JobView, error) {
	d := p.display()
	defer d.End()
	var index uint64
	var gone time.Time
	for {
		j, next, err := api.Job(ctx, id, index, followEvery)
		switch {
		case ctx.Err() != nil:
			return j, ctx.Err()
		case err == nil:
			gone = time.Time{}
			index = next
			id = cmp.Or(j.ID, id) // pin the ID, because a name could later select a newer run
			d.Show(j)
			if j.Status.Final() {
				return j, nil
			}
		case !isUnreachable(err) || (!gone.IsZero() && time.Since(gone) > followAway):
			return j, err
		case gone.IsZero():
			gone = time.Now()
			onOutage()
			d.Report(oneLine(err.Error()) + "; waiting to reconnect while the training continues")
		}
		if !sleep.For(ctx, pauseAfter(j)) {
			return j, ctx.Err()
		}
	}
}

// pauseAfter returns the time until a job is read again. It is short during the last stage, so that the command ends with the job.
func pauseAfter(j wire.JobView) time.Duration {
	if j.Counts[wire.Running] == 1 && j.Counts[wire.Pending] == 0 {
		return followEvery / 10
	}
	return followEvery / 2
}
