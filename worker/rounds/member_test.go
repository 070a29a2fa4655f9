package rounds

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/simnet"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/worker/collective"
	"cohort/worker/task"
)

// The first step of a round is audited, and can take much longer than joinWait. A newcomer that gave up during that step
// would break the next round, whose first step is audited again.
func TestJoinTimeout_IsShortOnlyIfTheLengthOfAStepIsKnown(t *testing.T) {
	const full = 30 * time.Second
	const short = joinWait + 2*time.Second
	step := func() time.Duration { return time.Second }
	for name, c := range map[string]struct {
		joinedCount int
		round       wire.Round
		stepTime    func() time.Duration
		want        time.Duration
	}{
		"the first round":                {0, wire.Round{Count: 1, Orderly: true}, step, short},
		"a newcomer":                     {0, wire.Round{Count: 2, Orderly: true}, step, full},
		"a member that was left out":     {1, wire.Round{Count: 3, Orderly: true}, step, full},
		"a member of the previous round": {2, wire.Round{Count: 3, Orderly: true}, step, short},
		"a newcomer after a break":       {0, wire.Round{Count: 2}, step, short},
		"work without regular steps":     {2, wire.Round{Count: 3, Orderly: true}, nil, full},
	} {
		m := &Member{joinedCount: c.joinedCount, work: Work{StepTime: c.stepTime}}
		m.env.Timings.Join = full
		if got := m.joinTimeout(c.round); got != c.want {
			t.Errorf("%s waits for %s, want %s", name, got, c.want)
		}
	}
}

// linkReports is what the members have told their workers.
type linkReports struct {
	mu       sync.Mutex
	watched  map[string]bool
	hasCheck bool
}

func (r *linkReports) watch(node string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.watched[node] = true
}

func (r *linkReports) report(wire.Links) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hasCheck = true
}

// runPair runs members on the hosts a and b, for less time than a join may take. The members idle in their round.
func runPair(t *testing.T, network *simnet.Network, work Work) *linkReports {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	round := wire.Round{Number: 1, Count: 1, Witnesses: []wire.Witness{{Node: "w", Addr: network.Host("w").IP + ":1"}}}
	for _, node := range []string{"a", "b"} {
		round.Members = append(round.Members, wire.Member{Task: node, Node: node, Addr: network.Host(node).IP + ":1"})
	}
	work.Steps = func(uint64) int { return 0 }
	work.Run = func(ctx context.Context, _ *collective.Group, _ wire.Round) error {
		<-ctx.Done()
		return ctx.Err()
	}
	reports := &linkReports{watched: map[string]bool{}}
	var running sync.WaitGroup
	for _, own := range round.Members {
		host := network.Host(own.Node)
		env := task.Env{Logger: slog.New(slog.DiscardHandler), WatchPeer: reports.watch, ReportLinks: reports.report}
		env.Hub = collective.NewHub(host.Listen(1), 0, env.Logger)
		t.Cleanup(func() { _ = env.Hub.Close() }) // the test is over
		env.Dial = func(ctx context.Context, addr string) (net.Conn, error) { return host.Dial(ctx, "tcp", addr) }
		env.Updates = task.NewUpdates(wire.Assignment{})
		env.RequestRound = func(*wire.RoundRequest) { env.Updates.Receive(wire.Assignment{Round: &round}) }
		a := wire.Assignment{Task: wire.Task{ID: own.Task, Node: own.Node}, Stage: wire.Stage{Run: jobfile.Elastic}}
		running.Go(func() { _ = NewMember(env, a, work).Run(ctx) }) // it ends with ctx
	}
	running.Wait()
	return reports
}

func TestMember_ChecksLinksOnlyWhileItWaitsForPeers(t *testing.T) {
	all := map[string]bool{"a": true, "b": true, "w": true}
	none := map[string]bool{}
	witness := map[string]bool{"w": true} // it has no hub
	for name, c := range map[string]struct {
		isMuted     bool
		work        Work
		wantWatched map[string]bool
		wantCheck   bool
	}{
		"a join that hangs":      {isMuted: true, wantWatched: all, wantCheck: true},
		"work without steps":     {wantWatched: none},
		"steps that mostly wait": {work: Work{StepTime: func() time.Duration { return 0 }}, wantWatched: witness, wantCheck: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				network := simnet.New(1)
				if c.isMuted {
					network.Mute("a", "b")
				}
				got := runPair(t, network, c.work)
				if diff := cmp.Diff(c.wantWatched, got.watched); diff != "" {
					t.Errorf("watched workers (-want +got):\n%s", diff)
				}
				if got.hasCheck != c.wantCheck {
					t.Errorf("a link check was reported: %t, want %t", got.hasCheck, c.wantCheck)
				}
			})
		})
	}
}

func TestRecordLoss_SuspectsPeersOnlyAfterAFailedJoin(t *testing.T) {
	for hasJoined, wantAccused := range map[bool]string{true: "", false: "task of b"} {
		reports := &linkReports{watched: map[string]bool{}}
		env := task.Env{Logger: slog.New(slog.DiscardHandler), WatchPeer: reports.watch}
		m := NewMember(env, wire.Assignment{}, Work{Steps: func(uint64) int { return 0 }})
		m.recordLoss(roundOn("a", "b"), &collective.PeerLostError{Task: "task of b"}, hasJoined)
		if got := m.nextRequest.Accused; got != wantAccused {
			t.Errorf("joined %t: accused = %q, want %q", hasJoined, got, wantAccused)
		}
		if got := reports.watched["b"]; got == hasJoined {
			t.Errorf("joined %t: b is watched: %t, want %t", hasJoined, got, !hasJoined)
		}
	}
}

func TestExplainCancellation_KeepsAnErrorThatMustBeReported(t *testing.T) {
	fatal := errors.New("wrong arithmetic")
	m := &Member{work: Work{MustReport: func(err error) bool { return errors.Is(err, fatal) }}}
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(ErrReplaced)
	for err, want := range map[error]error{nil: nil, fatal: fatal, context.Canceled: ErrReplaced} {
		if got := m.explainCancellation(ctx, err); !errors.Is(got, want) {
			t.Errorf("%v becomes %v, want %v", err, got, want)
		}
	}
}
