package chaos

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/membership/rejoin"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/crontest"
	"cohort/dataplane/support/poll"
	"cohort/dkt/simulate"
)

// trio is a cluster of three coordinators and two workers. c1 bootstraps the cluster.
type trio struct {
	*Cluster
	t     testing.TB
	ctx   context.Context
	addrs []string // API address of each coordinator
	api   *client.Client
	sent  []string // IDs of the acknowledged attempts
}

func newTrio(t testing.TB) *trio {
	t.Helper()
	bin := binary(t)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	c, err := Layout{Coordinators: 3, Workers: 2}.Configure(bin, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	s := &trio{t: t, ctx: ctx, addrs: c.Addrs, Cluster: c, api: client.New(c.Addrs, client.Options{Actor: "trio", Patience: time.Minute})}
	t.Cleanup(func() {
		s.Close()
		if t.Failed() {
			s.Logs(os.Stderr)
		}
	})
	t.Cleanup(s.api.Close)
	return s
}

func (s *trio) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// until polls the list of coordinators until ok returns true for it.
func (s *trio) until(what string, ok func(all []wire.Coordinator) bool) {
	s.t.Helper()
	poll.Every(20*time.Millisecond).UntilNoError(s.t, what, func() error {
		all, err := s.api.Coordinators(s.ctx)
		if err == nil && !ok(all) {
			return fmt.Errorf("the coordinators are %+v", all)
		}
		return err
	})
}

func voters(n int) func(all []wire.Coordinator) bool {
	return func(all []wire.Coordinator) bool {
		found := 0
		for _, c := range all {
			if c.Voter && c.Alive {
				found++
			}
		}
		return found == n
	}
}

// leader waits for a leader and returns its number, such as 1 for c1.
func (s *trio) leader() (k int) {
	s.t.Helper()
	s.until("a leader", func(all []wire.Coordinator) bool {
		k = slices.IndexFunc(all, func(c wire.Coordinator) bool { return c.Leader })
		return k >= 0
	})
	return k + 1
}

// attempt sends an attempt to the coordinator at the given address, without failover.
func (s *trio) attempt(to string) {
	s.t.Helper()
	one := client.New([]string{to}, client.Options{Patience: time.Minute})
	defer one.Close()
	id := fmt.Sprint("a", len(s.sent))
	_, err := one.SendAttempts(s.ctx, "", "ann", []wire.Attempt{{ID: id, Skill: "1", Correct: true}})
	s.must(err)
	s.sent = append(s.sent, id)
}

// train uploads events and submits a job that takes some seconds.
func (s *trio) train() (id string) {
	s.t.Helper()
	var events strings.Builder
	_, err := simulate.WriteCSV(&events, simulate.Config{Students: 300, Skills: 12, Answers: 40, Seed: 5})
	s.must(err)
	hash, _, err := s.api.Blobs().Put(s.ctx, strings.NewReader(events.String()))
	s.must(err)
	r, err := s.api.Submit(s.ctx, fmt.Sprintf(`name: grows
kind: train
data: {events: "sha256:%s", columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: order_id}}
split: {test: 0.2, valid: 0.2, seed: 1}
model: {embed: 64, hidden: 64, dropout: 0.1}
train: {workers: {max: 2, grow: always}, batch: 16, epochs: 150, patience: 0, seed: 42}
`, hash))
	s.must(err)
	return r.ID
}

func (s *trio) await(job string, ok func(wire.JobView) bool) wire.JobView {
	s.t.Helper()
	for index := uint64(0); ; {
		j, next, err := s.api.Job(s.ctx, job, index, 200*time.Millisecond)
		s.must(err)
		if ok(j) {
			return j
		}
		if j.Status == wire.Failed {
			s.t.Fatalf("job %s failed: %s", job, j.Reason)
		}
		index = next
	}
}

// log returns the log lines of a job's tasks.
func (s *trio) log(job string) (lines []string) {
	s.t.Helper()
	for from := uint64(0); ; {
		page, err := s.api.Logs(s.ctx, job, from, 0)
		s.must(err)
		if len(page.Lines) == 0 {
			return lines
		}
		for _, l := range page.Lines {
			lines = append(lines, fmt.Sprintln(l.Time, l.Task, l.Text))
		}
		from = page.Next
	}
}

// keeps checks that a job's log still starts with the given earlier lines.
func (s *trio) keeps(job string, before []string) {
	s.t.Helper()
	if after := s.log(job); len(after) < len(before) || !slices.Equal(after[:len(before)], before) {
		s.t.Errorf("the log of %s had %d lines; now it has %d, and they begin otherwise", job, len(before), len(after))
	}
}

// everything checks that the cluster still has the job, its outputs, the schedule and all acknowledged attempts.
func (s *trio) everything(done wire.JobView) {
	s.t.Helper()
	j, _, err := s.api.Job(s.ctx, done.ID, 0, 0)
	if err != nil || string(j.Result["weights_sha256"]) != string(done.Result["weights_sha256"]) {
		s.t.Errorf("job %+v, %v", j, err)
	}
	var weights string
	s.must(json.Unmarshal(j.Result["weights_sha256"], &weights))
	blobs := s.api.Blobs(lake.ErrNotFound)
	for _, g := range j.Stages {
		for name, hash := range g.Outputs {
			if _, err := lake.Read(s.ctx, blobs, hash); lake.ValidHash(hash) && err != nil {
				s.t.Errorf("output %s of stage %s: %v", name, g.Name, err)
			}
		}
	}
	if all, err := s.api.Schedules(s.ctx); err != nil || len(all) != 1 {
		s.t.Errorf("schedules %+v, %v", all, err)
	}
	segments, err := s.api.SealAttempts(s.ctx, 0)
	s.must(err)
	var kept []string
	for _, g := range segments {
		s.must(attempts.ReadSegment(s.ctx, blobs, g, func(a wire.Attempt) error {
			kept = append(kept, a.ID)
			return nil
		}))
	}
	if !slices.Equal(kept, s.sent) {
		s.t.Errorf("attempts %v, sent %v", kept, s.sent)
	}
}

// A single coordinator with data and a running job grows to a cluster of three. Then leaders are killed, and c1 loses
// its disk.
func TestCoordinators_GrowFromOneToThreeWithoutDataLoss(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	s := newTrio(t)
	s.must(s.Start("c1", "w1", "w2"))
	job := s.train()
	_, err := s.api.PutSchedule(s.ctx, wire.ScheduleRequest{Spec: "name: daily\nkind: graph\nstages: [{name: one, kind: noop}]\nschedule: " + crontest.Daily() + "\n"})
	s.must(err)
	s.attempt(s.addrs[0])
	s.await(job, func(j wire.JobView) bool { return j.Epoch >= 2 })
	said := s.log(job)
	s.must(s.Start("c2", "c3"))
	s.until("three voters", voters(3))
	if j, _, err := s.api.Job(s.ctx, job, 0, 0); err != nil || j.Status.Final() {
		t.Errorf("the job was over before the cluster had grown: %s, %v", j.Status, err)
	}
	for _, addr := range s.addrs {
		s.attempt(addr)
	}
	done := s.await(job, func(j wire.JobView) bool { return j.Status == wire.Done })
	s.keeps(job, said)
	said = s.log(job)

	s.loseLeaders(3)
	s.everything(done)

	s.must(s.Signal("c1", syscall.SIGKILL))
	s.must(os.RemoveAll(filepath.Join(s.Dir, "c1")))
	s.everything(done)
	s.replaceFirst()
	s.everything(done)
	s.keeps(job, said)
	s.minority()
}

// replaceFirst restarts c1 with an empty disk. Its configuration makes it bootstrap a new cluster, but it must then
// rejoin the original cluster, which still lists it as a member.
func (s *trio) replaceFirst() {
	s.t.Helper()
	s.must(s.Start("c1"))
	s.rejoined()
	s.until("c1 votes again", voters(3))
}

// rejoined waits until c1 has abandoned the cluster that it bootstrapped, rejoined the original cluster, and resent its
// writes.
func (s *trio) rejoined() {
	s.t.Helper()
	poll.Until(s.t, "c1 rejoins its cluster", func() bool {
		found, err := filepath.Glob(filepath.Join(s.Dir, "c1", rejoin.Dir, "*", "rejoin.json"))
		s.must(err)
		return len(found) == 1
	})
}

// loseLeaders kills the leader n times and logs how long it took until the next write was acknowledged. It returns the
// median and the maximum.
func (s *trio) loseLeaders(n int) (median, longest time.Duration) {
	s.t.Helper()
	var took []time.Duration
	for range n {
		took = append(took, s.loseLeader())
	}
	slices.Sort(took)
	median, longest = quantile(took, 0.5), took[n-1]
	s.t.Logf("first write after kill -9 of the leader: median %v, longest %v; an election timeout is %v\n%v",
		median, longest, consensus.DefaultTimings().Election, took)
	return median, longest
}

// loseLeader kills the leader and returns the time until the next write was acknowledged. It then restarts the node.
func (s *trio) loseLeader() time.Duration {
	s.t.Helper()
	old := fmt.Sprint("c", s.leader())
	start := time.Now()
	s.must(s.Signal(old, syscall.SIGKILL))
	_, err := s.api.Submit(s.ctx, "name: next\nkind: graph\nstages: [{name: one, kind: noop}]\n")
	s.must(err)
	took := time.Since(start)
	s.must(s.Start(old))
	s.until(old+" is back", voters(3))
	return took.Round(time.Millisecond)
}

// minority checks that a single coordinator out of three acknowledges no write. One of the other two is killed. The
// other is paused, so it accepts connections but does not respond.
func (s *trio) minority() {
	s.t.Helper()
	s.must(s.Signal("c1", syscall.SIGKILL))
	s.must(s.Signal("c2", syscall.SIGSTOP))
	few := client.New(s.addrs, client.Options{Patience: 2 * time.Second})
	defer few.Close()
	_, submitted := few.Submit(s.ctx, "name: never\nkind: graph\nstages: [{name: one, kind: noop}]\n")
	_, _, put := few.Blobs().Put(s.ctx, strings.NewReader("never"))
	for what, err := range map[string]error{"a job": submitted, "a blob": put} {
		if e, ok := errors.AsType[*wire.Error](err); !ok || e.Code != wire.CodeNoLeader {
			s.t.Errorf("%s by a minority: %v", what, err)
		}
	}
	for _, command := range [][]string{{"job", "list"}, {"node", "list"}, {"model", "list"}} {
		start := time.Now()
		_, err := s.Command(s.ctx, command...)
		ended, ok := errors.AsType[*exec.ExitError](err)
		if !ok || ended.ExitCode() != 7 {
			s.t.Errorf("%v in a minority: %v", command, err)
			continue
		}
		for _, part := range []string{"1 of 3 coordinators up, 2 needed", s.addrs[0] + " (connection refused)", s.addrs[1] + " (accepts connections but does not respond)"} {
			if !strings.Contains(err.Error(), part) {
				s.t.Errorf("%v does not say %q: %v", command, part, err)
			}
		}
		s.t.Logf("%v has ended after %v", command, time.Since(start).Round(time.Millisecond))
	}
	s.must(s.Signal("c2", syscall.SIGCONT))
	s.until("two are back", voters(2))
	s.attempt(s.addrs[1])
}

// TestFailover_ResumesWritesAfterLeaderIsKilled kills the leader COHORT_KILLS times and measures the time to the next
// write.
func TestFailover_ResumesWritesAfterLeaderIsKilled(t *testing.T) {
	t.Parallel()
	joinSoakGroup(t, "failover")
	n := int(number(t, "COHORT_KILLS", 50))
	s := newTrio(t)
	s.ctx = t.Context() // drop the default timeout, which many failovers could exceed
	s.must(s.Start("c1", "c2", "c3"))
	s.until("three voters", voters(3))
	s.attempt(s.addrs[0]) // once this write is acknowledged, the last voter's membership is committed too
	median, longest := s.loseLeaders(n)
	if timeout := consensus.DefaultTimings().Election; median > 2*timeout || longest > 5*timeout {
		t.Errorf("median %v, longest %v: want 2 and 5 election timeouts of %v at most", median, longest, timeout)
	}
}
