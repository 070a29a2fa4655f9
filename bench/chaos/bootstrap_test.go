package chaos

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/membership/rejoin"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/sleep"
)

// refounding is a three-coordinator cluster in which c1 repeatedly loses its data directory. c1 has no join list, so it
// bootstraps a new cluster each time.
type refounding struct {
	*trio
	file  string // c1's original configuration
	token string // the clients' token; empty without TLS
	wait  sync.WaitGroup
	stop  context.CancelFunc

	mu       sync.Mutex        // guards the fields below
	attempts []string          // IDs of the attempts that any coordinator acknowledged
	jobs     map[string]string // names of the jobs that c1 acknowledged, by ID
	atFirst  int               // number of attempts that c1 acknowledged
}

// beginRefounding configures the cluster without starting it. It appends the given lines to c1's configuration file.
func beginRefounding(t *testing.T, more ...string) *refounding {
	t.Helper()
	s := &refounding{trio: newTrio(t), jobs: map[string]string{}}
	text, err := os.ReadFile(filepath.Join(s.Dir, "c1.yaml"))
	s.must(err)
	s.file = string(text) + strings.Join(more, "\n") + "\n"
	s.writeFile()
	return s
}

func newRefounding(t *testing.T) *refounding {
	t.Helper()
	s := beginRefounding(t)
	s.must(s.Start("c1", "c2", "c3"))
	s.until("three voters", voters(3))
	return s
}

// write starts goroutines that send attempts to every coordinator and jobs to c1. They record the acknowledged writes
// and do not retry failed ones.
func (s *refounding) write(round string) {
	ctx, stop := context.WithCancel(s.ctx)
	s.stop = stop
	for k, addr := range s.addrs {
		s.wait.Go(func() {
			api := client.New([]string{addr}, client.Options{Patience: time.Nanosecond, Token: s.token})
			defer api.Close()
			for n := 0; ctx.Err() == nil; n++ {
				id := fmt.Sprintf("%s-c%d-%d", round, k+1, n)
				if _, err := api.SendAttempts(ctx, "", fmt.Sprint("student-", n%7), []wire.Attempt{{ID: id, Skill: "1", Correct: true}}); err == nil {
					s.note(id, k == 0)
				}
				if k == 0 && n%20 == 0 {
					s.submit(ctx, api, fmt.Sprintf("%s-%d", round, n))
				}
				sleep.For(ctx, 5*time.Millisecond)
			}
		})
	}
}

func (s *refounding) note(id string, first bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.attempts = append(s.attempts, id); first {
		s.atFirst++
	}
}

func (s *refounding) submit(ctx context.Context, api *client.Client, name string) {
	r, err := api.Submit(ctx, fmt.Sprintf("name: %s\nkind: graph\nstages: [{name: one, kind: noop}]\n", name))
	if err != nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.jobs[r.ID] = name
}

// byFirst waits until c1 has acknowledged the given number of additional attempts.
func (s *refounding) byFirst(more int) {
	s.t.Helper()
	count := func() int {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.atFirst
	}
	want := count() + more
	poll.Every(5*time.Millisecond).Until(s.t, "c1 acknowledges writes", func() bool { return count() >= want })
}

func (s *refounding) kill(ids ...string) {
	s.t.Helper()
	for _, id := range ids {
		s.must(s.Signal(id, syscall.SIGKILL))
	}
}

// writeFile resets c1's configuration file to its original text, and appends the given lines.
func (s *refounding) writeFile(more ...string) {
	s.t.Helper()
	s.must(os.WriteFile(filepath.Join(s.Dir, "c1.yaml"), []byte(s.file+strings.Join(more, "\n")+"\n"), 0o600))
}

// joinOthers returns the configuration line that makes c1 join c2 and c3.
func (s *refounding) joinOthers() string { return "join: [" + strings.Join(s.addrs[1:], ", ") + "]" }

func (s *refounding) wipe() {
	s.t.Helper()
	s.must(os.RemoveAll(filepath.Join(s.Dir, "c1")))
}

// check waits for three voters, and checks the cluster's state against the acknowledged writes. It returns the number
// of writes that c1 failed to resend when it rejoined, as reported by c1.
func (s *refounding) check() (lacking int) {
	s.t.Helper()
	s.until("three voters again", voters(3))
	s.stop()
	s.wait.Wait()
	for _, id := range []string{"c1", "c2", "c3"} {
		if !s.Runs(id) {
			s.t.Fatalf("%s has ended", id)
		}
	}
	s.allAttempts()
	listed := s.listed()
	for id, name := range s.jobs {
		_, _, err := s.api.Job(s.ctx, id, 0, 0)
		if err != nil && !slices.ContainsFunc(listed, func(w rejoin.Write) bool { return w.Kind == "job" && w.Name == id && w.Spec != "" }) {
			s.t.Errorf("job %s of %s is neither there nor listed: %v", id, name, err)
		}
	}
	s.until("the coordinators tell of the writes", func(all []wire.Coordinator) bool { return all[0].SetAside == len(listed) })
	clear(s.jobs)
	_, err := s.api.Submit(s.ctx, "name: after\nkind: graph\nstages: [{name: one, kind: noop}]\n")
	s.must(err)
	return len(listed)
}

// listed returns the writes that c1 accepted while it ran a separate cluster, and then failed to resend when it
// rejoined.
func (s *refounding) listed() (all []rejoin.Write) {
	s.t.Helper()
	files, err := filepath.Glob(filepath.Join(s.Dir, "c1", rejoin.Dir, "*", rejoin.WritesFile))
	s.must(err)
	for _, path := range files {
		text, err := os.ReadFile(path)
		s.must(err)
		var some []rejoin.Write
		s.must(json.Unmarshal(text, &some))
		all = append(all, some...)
	}
	return all
}

// allAttempts checks that the log contains every acknowledged attempt exactly once.
func (s *refounding) allAttempts() {
	s.t.Helper()
	there := s.logged()
	lost := slices.DeleteFunc(slices.Clone(s.attempts), func(id string) bool { return there[id] == 1 })
	if len(lost) > 0 {
		s.t.Fatalf("%d of %d acknowledged attempts are not in the log once: %v", len(lost), len(s.attempts), lost[:min(len(lost), 10)])
	}
}

// logged counts the attempts of the log by id.
func (s *refounding) logged() map[string]int {
	s.t.Helper()
	api := s.asNode()
	segments, err := api.SealAttempts(s.ctx, 0)
	s.must(err)
	found := map[string]int{}
	for _, g := range segments {
		s.must(attempts.ReadSegment(s.ctx, api.Blobs(lake.ErrNotFound), g, func(a wire.Attempt) error {
			found[a.ID]++
			return nil
		}))
	}
	return found
}

// foundings returns how many times a test deletes c1's data directory.
func foundings(t *testing.T) int {
	t.Helper()
	text := cmp.Or(os.Getenv("COHORT_FOUNDINGS"), "1")
	rounds, err := strconv.Atoi(text)
	if err != nil {
		t.Fatalf("COHORT_FOUNDINGS: %v", err)
	}
	return rounds
}

// The first coordinator loses its data directory. It bootstraps a new cluster and accepts attempts until it rejoins the
// original cluster. No acknowledged write may be lost, and no process may exit.
func TestBootstrap_FirstCoordinatorRejoinsAfterDataLoss(t *testing.T) {
	t.Parallel() // the test mostly waits for elections and asserts no durations
	joinGroup(t, "bootstrap")
	rounds := foundings(t)
	for name, lose := range map[string]func(s *refounding){
		"while it is down": func(s *refounding) { // c1 restarts before the others
			s.kill("c1", "c2", "c3")
			s.wipe()
			s.must(s.Start("c1"))
			s.byFirst(30)
			s.must(s.Start("c2", "c3"))
		},
		"while others run": func(s *refounding) {
			s.kill("c1")
			s.wipe()
			s.must(s.Start("c1"))
		},
		"until its file names the others": func(s *refounding) { // c1 finds the others before it has read its own log
			s.kill("c1", "c2", "c3")
			s.wipe()
			s.writeFile()
			s.must(s.Start("c1"))
			s.byFirst(30)
			s.kill("c1")
			s.must(s.Start("c2", "c3"))
			s.leader()
			s.writeFile(s.joinOthers())
			s.must(s.Start("c1"))
		},
		"with all started at once": func(s *refounding) {
			s.kill("c1", "c2", "c3")
			s.wipe()
			s.must(s.Start("c1", "c2", "c3"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newRefounding(t)
			lacking, start := 0, time.Now()
			for k := range rounds {
				s.write(fmt.Sprint("round", k))
				s.byFirst(3)
				lose(s)
				s.rejoined()
				lacking += s.check()
			}
			t.Logf("%d times in %v: %d attempts acknowledged, none lost; %d other writes listed", rounds, time.Since(start).Round(time.Second), len(s.attempts), lacking)
		})
	}
}
