package consensus

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"cohort/coordinator/cluster/state"
	"cohort/dataplane/support/poll"
)

// lines is a log buffer that a test can read while members write to it.
type lines struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *lines) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

// has reports whether one line contains all parts.
func (l *lines) has(parts ...string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for line := range strings.Lines(l.text.String()) {
		found := 0
		for _, part := range parts {
			if strings.Contains(line, part) {
				found++
			}
		}
		if found == len(parts) {
			return true
		}
	}
	return false
}

// pair starts two voters with c1 as the leader. It also returns their combined log output.
func pair(t *testing.T) (c1, c2 *Node, log *lines) {
	t.Helper()
	log = &lines{}
	logged := func(c *Config) { c.Logger = slog.New(slog.NewTextHandler(log, nil)) }
	c1, _ = overTCP(t, "c1", "", true, logged)
	c2, at := overTCP(t, "c2", t.TempDir(), false, logged)
	if err := errors.Join(c2.Enter(c1.Cluster()), c1.Admit(t.Context(), Member{Peer{"c2", at}, true})); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "c2 follows", func() bool {
		id, _ := c2.Leader()
		voters, err := c2.Voters()
		return id == "c1" && err == nil && len(voters) == 2
	})
	return c1, c2, log
}

func TestElections_LeaderLogsUnresponsiveMembersOnStepDown(t *testing.T) {
	t.Parallel()
	c1, c2, log := pair(t)
	if err := c2.Close(); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "c1 says why", func() bool { return log.has("level=WARN", "stepping down as leader", `silent="c2 for `) })
	if c1.IsLeader() {
		t.Error("c1 still leads")
	}
}

func TestElections_FollowerLogsReasonForElection(t *testing.T) {
	t.Parallel()
	c1, _, log := pair(t)
	if err := c1.Close(); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "c2 says why", func() bool {
		return log.has("level=INFO", "starting an election", "leader=c1", "silent=", "own_pause=")
	})
}

func TestMultipliedTimings_AreValidForEveryMultiplier(t *testing.T) {
	for by := 1; by <= MaxMultiplier; by++ {
		_, transport := raft.NewInmemTransport("")
		c := Config{ID: "c1", Transport: transport, State: state.New(), Logger: slog.New(slog.DiscardHandler), Timings: MultipliedTimings(by)}
		if err := errors.Join(c.Validate(), raft.ValidateConfig(raftConfig(c))); err != nil {
			t.Errorf("multiplier %d: %v", by, err)
		}
	}
	if a, b := MultipliedTimings(1), MultipliedTimings(10); b.Election != 10*a.Election || b.Lease != 10*a.Lease || DefaultTimings() != MultipliedTimings(DefaultMultiplier) {
		t.Errorf("%+v, %+v, default %+v", a, b, DefaultTimings())
	}
}

func TestPauses_ReportsLongestRecentPause(t *testing.T) {
	p, start := &pauses{}, time.Now()
	for _, s := range []struct{ at, pause, want time.Duration }{
		{0, 300 * time.Millisecond, 300 * time.Millisecond},
		{time.Second, 10 * time.Millisecond, 300 * time.Millisecond},
		{time.Second, 400 * time.Millisecond, 400 * time.Millisecond},
		{time.Second + 2*pauseWindow, 5 * time.Millisecond, 5 * time.Millisecond},
	} {
		if p.note(start.Add(s.at), s.pause); p.recent() != s.want {
			t.Errorf("after %v, a pause of %v: %v, want %v", s.at, s.pause, p.recent(), s.want)
		}
	}
}
