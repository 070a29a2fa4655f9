package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/porttest"
)

// moved is a three-coordinator cluster whose coordinators all restart on new ports.
type moved struct{ *trio }

// move kills all three coordinators and assigns them new ports. rewrite can change each configuration before it is
// written.
func (s *moved) move(rewrite func(id string, k int, keys map[string]string)) {
	s.t.Helper()
	for k := range 3 {
		s.must(s.Signal(fmt.Sprint("c", k+1), syscall.SIGKILL))
	}
	old := s.addrs
	s.addrs = nil
	for k := range 3 {
		id := fmt.Sprint("c", k+1)
		ports, err := porttest.Reserve(4)
		s.must(err)
		keys := map[string]string{"http": ports[0], "raft": ports[1], "gossip": ports[2], "stream": ports[3], "join": "[" + old[0] + "]"}
		s.addrs = append(s.addrs, ports[0])
		rewrite(id, k, keys)
		text := fmt.Sprintf("id: %s\ndata_dir: %s\n", id, filepath.Join(s.Dir, id))
		for key, value := range keys {
			text += key + ": " + value + "\n"
		}
		s.must(os.WriteFile(filepath.Join(s.Dir, id+".yaml"), []byte(text), 0o600))
	}
	s.api = client.New(s.addrs, client.Options{Actor: "moved", Patience: time.Minute})
	s.t.Cleanup(s.api.Close)
}

// gossipOf returns the gossip address in a coordinator's configuration file.
func (s *moved) gossipOf(id string) string {
	s.t.Helper()
	text, err := os.ReadFile(filepath.Join(s.Dir, id+".yaml"))
	s.must(err)
	_, rest, _ := strings.Cut(string(text), "gossip: ")
	addr, _, _ := strings.Cut(rest, "\n")
	return addr
}

// acquainted waits until each coordinator has saved the gossip addresses of the others in peers.json. That happens a
// few seconds after they meet.
func (s *moved) acquainted() {
	s.t.Helper()
	s.until("three that know where the others are", func([]wire.Coordinator) bool {
		for k := range 3 {
			text, err := os.ReadFile(filepath.Join(s.Dir, fmt.Sprint("c", k+1), "peers.json"))
			for other := range 3 {
				if err != nil || other != k && !strings.Contains(string(text), s.gossipOf(fmt.Sprint("c", other+1))) {
					return false
				}
			}
		}
		return true
	})
}

// Three coordinators restart with new ports. Only one gossip address or one join entry is still valid. They must elect
// a leader and keep all acknowledged writes.
func TestCoordinators_ElectLeaderAfterAllAddressesChange(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	moveAll(t)
}

// BenchmarkElectionAfterMove reports the longest time from the start of the moved coordinators to
// the election of a leader. On a quiet machine it is below 5 seconds.
func BenchmarkElectionAfterMove(b *testing.B) {
	var longest time.Duration
	for b.Loop() {
		longest = max(longest, moveAll(b))
	}
	b.ReportMetric(longest.Seconds(), "s/election")
}

// moveAll starts a cluster, and restarts it on new ports twice. It returns the longer of the two waits for a leader.
func moveAll(t testing.TB) (longest time.Duration) {
	t.Helper()
	s := &moved{newTrio(t)}
	s.must(s.Start("c1", "c2", "c3"))
	s.until("three voters", voters(3))
	for _, c := range []struct {
		right   string
		rewrite func(id string, k int, keys map[string]string)
	}{
		{"one gossip address", func(id string, _ int, keys map[string]string) {
			if id == "c2" {
				keys["gossip"] = s.gossipOf(id)
			}
		}},
		{"one entry of join", func(id string, _ int, keys map[string]string) {
			if id != "c1" {
				keys["join"] = "[" + s.addrs[0] + "]"
			}
		}},
	} {
		s.attempt(s.addrs[0])
		s.acquainted()
		s.move(c.rewrite)
		start := time.Now()
		s.must(s.Start("c1", "c2", "c3"))
		s.until("a leader of those that moved", func(all []wire.Coordinator) bool {
			for _, c := range all {
				if c.Leader {
					return true
				}
			}
			return false
		})
		took := time.Since(start)
		t.Logf("%s is right: a leader after %v", c.right, took.Round(time.Millisecond))
		longest = max(longest, took)
		s.until("three voters again", voters(3))
		s.attempt(s.addrs[2])
	}
	if log, err := s.api.AttemptLog(s.ctx); err != nil || int(log.Last) != len(s.sent) {
		t.Errorf("%d attempts in the log, %d sent: %v", log.Last, len(s.sent), err)
	}
	return longest
}
