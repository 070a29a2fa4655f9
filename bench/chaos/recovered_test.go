package chaos

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/crontest"
)

// Two of three data directories are deleted, and the cluster is recovered from the third with all acknowledged writes.
// Two new coordinators then join. The test repeats this with each coordinator as the survivor.
func TestRecover_RebuildsClusterFromAnyOneDataDirectory(t *testing.T) {
	t.Parallel() // the test mostly waits for elections and asserts no durations
	needProcesses(t)
	s := newTrio(t)
	s.must(s.Start(s.IDs()...))
	s.until("three voters", voters(3))
	_, err := s.api.PutSchedule(s.ctx, wire.ScheduleRequest{Spec: "name: daily\nkind: graph\nstages: [{name: one, kind: noop}]\nschedule: " + crontest.Daily() + "\n"})
	s.must(err)
	done := s.await(s.train(), func(j wire.JobView) bool { return j.Status == wire.Done })
	for k, left := range []string{"c3", "c2", "c1"} {
		s.attempt(s.addrs[k])
		s.level()
		s.notWhileOthersAnswer(left)
		for _, id := range s.IDs() {
			if s.Runs(id) && id[0] == 'c' {
				s.must(s.Signal(id, syscall.SIGKILL))
			}
		}
		lost := slices.DeleteFunc([]string{"c1", "c2", "c3"}, func(id string) bool { return id == left })
		for _, id := range lost {
			s.must(os.RemoveAll(filepath.Join(s.Dir, id)))
		}
		s.recover(left, lost)
		s.joinAll(left)
		s.must(s.Start(left))
		s.everything(done)
		s.must(s.Start(lost...))
		s.until("two new ones have joined "+left, voters(3))
		s.attempt(s.addrs[k])
		s.everything(done)
	}
}

// level waits until every coordinator has the whole Raft log. Otherwise, the survivor could lack committed entries.
func (s *trio) level() {
	s.t.Helper()
	s.until("all have the whole log", func([]wire.Coordinator) bool {
		var indices []uint64
		for _, addr := range s.addrs {
			one := client.New([]string{addr}, client.Options{Patience: time.Second})
			status, err := one.Status(s.ctx)
			one.Close()
			if err != nil {
				return false
			}
			indices = append(indices, status.Index)
		}
		return slices.Min(indices) == slices.Max(indices)
	})
}

// notWhileOthersAnswer checks that recovery is refused while the node is running, and while the other nodes have a
// quorum.
func (s *trio) notWhileOthersAnswer(id string) {
	s.t.Helper()
	s.refusesRecovery(id, "in use")
	s.must(s.Signal(id, syscall.SIGKILL))
	s.refusesRecovery(id, "form a quorum of the 3 coordinators")
}

func (s *trio) refusesRecovery(id, why string) {
	s.t.Helper()
	_, err := s.Run(s.ctx, "operator", "recover", "--data-dir", filepath.Join(s.Dir, id), "--yes")
	if err == nil || !strings.Contains(err.Error(), why) {
		s.t.Fatalf("recover %s: %v, want %q", id, err, why)
	}
}

func (s *trio) recover(id string, lost []string) {
	s.t.Helper()
	s.refusesRecovery(id+"-misspelt", "no such file")
	out, err := s.Run(s.ctx, "operator", "recover", "--data-dir", filepath.Join(s.Dir, id), "--yes", "-o", "json")
	s.must(err)
	var r struct {
		ID      string   `json:"id"`
		Lost    []string `json:"lost_coordinators"`
		Missing []string `json:"missing"`
	}
	s.must(json.Unmarshal([]byte(out), &r))
	if r.ID != id || !slices.Equal(r.Lost, lost) || len(r.Missing) > 0 {
		s.t.Errorf("recovered %+v, want %s without %v", r, id, lost)
	}
}

// joinAll configures all other coordinators to join the given one, and removes that coordinator's own join list.
func (s *trio) joinAll(to string) {
	s.t.Helper()
	for k := range s.addrs {
		id := fmt.Sprint("c", k+1)
		path := filepath.Join(s.Dir, id+".yaml")
		text, err := os.ReadFile(path)
		s.must(err)
		keys, _, _ := strings.Cut(string(text), "join: ")
		if id != to {
			keys += fmt.Sprintf("join: [%s]\n", s.addrs[slices.Index([]string{"c1", "c2", "c3"}, to)])
		}
		s.must(os.WriteFile(path, []byte(keys), 0o600))
	}
}
