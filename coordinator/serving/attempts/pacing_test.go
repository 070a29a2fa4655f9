package attempts

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// commitTime is how long a command of a pacedLog takes, in simulated time.
const commitTime = 500 * time.Microsecond

// pacedLog is a log that only counts its commands.
type pacedLog struct {
	Log
	commands int
}

func startPacedLog(t *testing.T) *pacedLog {
	t.Helper()
	l := &pacedLog{}
	l.State, l.Now, l.requests = state.New(), time.Now, make(chan *request)
	l.Propose = func(context.Context, wire.Envelope) (wire.Outcome, error) {
		<-time.After(commitTime)
		l.commands++
		return wire.Outcome{Code: wire.OK}, nil
	}
	var loop sync.WaitGroup
	loop.Go(func() { l.commitRequests(t.Context()) })
	t.Cleanup(loop.Wait)
	return l
}

// send commits a request with n attempts and returns how long that took.
func (l *pacedLog) send(t *testing.T, n int) time.Duration {
	t.Helper()
	start := time.Now()
	if _, err := l.append(t.Context(), make([]wire.Attempt, n), 0); err != nil {
		t.Error(err)
	}
	return time.Since(start)
}

func TestPacer_GroupsSteadyTraffic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := startPacedLog(t)
		var clients sync.WaitGroup
		for range 400 {
			clients.Go(func() {
				if took := l.send(t, 1); took > commitInterval+commitTime {
					t.Errorf("a request took %v, want at most %v", took, commitInterval+commitTime)
				}
			})
			<-time.After(time.Millisecond)
		}
		clients.Wait()
		if l.commands > 101 {
			t.Errorf("400 requests took %d commands, want at most 101", l.commands)
		}
	})
}

func TestPacer_BarelyDelaysASequentialClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, start := startPacedLog(t), time.Now()
		for range 2000 {
			l.send(t, 1)
		}
		if took, limit := time.Since(start), 2000*commitTime*106/100; took > limit {
			t.Errorf("2000 sequential requests took %v, want at most %v", took, limit)
		}
	})
}

func TestPacer_DoesNotDelayRareOrFullCommands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := startPacedLog(t)
		for _, n := range []int{1, maxBatch, maxBatch} {
			if took := l.send(t, n); took != commitTime {
				t.Errorf("%d attempts took %v, want %v", n, took, commitTime)
			}
		}
	})
}
