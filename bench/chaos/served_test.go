package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"cohort/bench"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
	"cohort/dkt/simulate"
)

// Settings of the model that the scenarios serve. Its window is short, so that a student's attempts span several
// windows.
const (
	served     = "dkt"
	skills     = 12
	gatesOpen  = "{auc: 0.2, accuracy: 0.2, improvement: 0, fold_spread: 0.9, quality: false}"
	gatesWorse = "{auc: 0.2, accuracy: 0.2, improvement: 0.9, fold_spread: 0.9, quality: false}"
)

// rate returns the number of requests per second. COHORT_LIVE_RATE overrides the low default.
func rate(t *testing.T) float64 {
	t.Helper()
	text := os.Getenv("COHORT_LIVE_RATE")
	if text == "" {
		return 100
	}
	r, err := strconv.ParseFloat(text, 64)
	if err != nil || !(r >= 1 && r <= 1e5) {
		t.Fatalf("COHORT_LIVE_RATE is %q, want requests a second, 1 to 100000", text)
	}
	return r
}

// site is a running test cluster, with helpers that train and serve a model.
type site struct {
	*Cluster
	t      *testing.T
	ctx    context.Context
	client *Client
	events string
	// workers is the number of workers per training run. 0 means 1.
	workers int
}

// newSite starts a coordinator and three workers, each a process.
func newSite(t *testing.T) *site {
	t.Helper()
	return newSiteOf(t, binary(t), Layout{Coordinators: 1, Workers: 3})
}

// newSiteOf starts a cluster with the given binary and layout.
func newSiteOf(t *testing.T, path string, l Layout) *site {
	t.Helper()
	s := configureSite(t, path, l, t.TempDir())
	s.simulate(5)
	s.start(s.IDs()...)
	s.awaitWorkers(l.Workers)
	return s
}

// configureSite writes the configuration files of a cluster to dir. It starts no process.
func configureSite(t *testing.T, path string, l Layout, dir string) *site {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	c, err := l.Configure(path, dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		c.Close()
		if t.Failed() {
			c.Logs(os.Stderr)
		}
	})
	s := &site{Cluster: c, t: t, ctx: ctx, client: c.NewClient(), events: filepath.Join(t.TempDir(), "events.csv")}
	t.Cleanup(s.client.HTTP.CloseIdleConnections)
	return s
}

// start starts the given nodes.
func (s *site) start(ids ...string) {
	s.t.Helper()
	if err := s.Start(ids...); err != nil {
		s.t.Fatal(err)
	}
}

// awaitWorkers waits until the cluster lists n workers.
func (s *site) awaitWorkers(n int) {
	s.t.Helper()
	s.pollCommand("nodes", func() bool {
		out, err := s.Command(s.ctx, "node", "list", "-q")
		return err == nil && len(strings.Fields(out)) == n
	})
}

// simulate writes a simulated event log to s.events.
func (s *site) simulate(seed uint32) {
	s.t.Helper()
	s.simulateFew(seed, 200)
}

// simulateFew is like simulate, but with the given number of students.
func (s *site) simulateFew(seed uint32, students int) {
	s.t.Helper()
	f, err := os.Create(s.events)
	if err == nil {
		_, err = simulate.WriteCSV(f, simulate.Config{Students: students, Skills: skills, Answers: 40, Seed: seed})
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// poll waits until done returns true.
func (s *site) poll(what string, done func() bool) {
	s.t.Helper()
	s.pollEvery(20*time.Millisecond, what, done)
}

// pollCommand is like poll for a condition that starts the CLI, which costs far more CPU time than a request.
func (s *site) pollCommand(what string, done func() bool) {
	s.t.Helper()
	s.pollEvery(500*time.Millisecond, what, done)
}

func (s *site) pollEvery(interval time.Duration, what string, done func() bool) {
	s.t.Helper()
	if err := poll.Every(interval).Wait(s.ctx, done); err != nil {
		s.t.Fatalf("%s: %v", what, err)
	}
}

// awaitVoters waits until all three coordinators vote.
func (s *site) awaitVoters() {
	s.t.Helper()
	s.poll("three voters", func() bool {
		all, err := s.API.Coordinators(s.ctx)
		return err == nil && voters(3)(all)
	})
}

// train trains and registers a version of the model. columns is the value of data.columns.correct in the job file.
// flags are passed to "cohort job run".
func (s *site) train(seed int, gates, columns string, flags ...string) {
	s.t.Helper()
	path := filepath.Join(s.t.TempDir(), "job.yaml")
	name := "weekly"
	if columns != "correct" {
		name = "other" // under the same job name, validation would compare the changed labels with the previous run's data
	}
	text := fmt.Sprintf(`name: %s
kind: pipeline
data: {events: %s, window: 20, columns: {student: user_id, item: problem_id, skill: skill_id, correct: %s, time: order_id}}
split: {test: 0.3, valid: 0.2, seed: 1}
model: {embed: 16, hidden: 16, dropout: 0.1}
train: {workers: %d, batch: 16, epochs: 6, lr: 0.01, seed: %d}
register: {model: %s}
gates: %s
`, name, s.events, columns, max(1, s.workers), seed, served, gates)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
	s.do(append([]string{"job", "run", path, "-q"}, flags...)...)
}

// do runs a client command, which must succeed.
func (s *site) do(args ...string) string {
	s.t.Helper()
	out, err := s.Command(s.ctx, args...)
	if err != nil {
		s.t.Fatal(err)
	}
	return out
}

// refused runs a client command, which must exit with the given code. It returns the error text.
func (s *site) refused(code int, args ...string) string {
	s.t.Helper()
	_, err := s.Command(s.ctx, args...)
	exit, ok := errors.AsType[*exec.ExitError](err)
	if !ok || exit.ExitCode() != code {
		s.t.Fatalf("cohort %s: %v, want exit code %d", strings.Join(args, " "), err, code)
	}
	return err.Error()
}

// await polls the deployment until done returns true.
func (s *site) await(done func(wire.DeploymentView) bool) wire.DeploymentView {
	s.t.Helper()
	d, err := s.AwaitDeployment(s.ctx, served, done)
	if err != nil {
		s.t.Fatal(err)
	}
	return d
}

// maxInFlight limits the number of open requests. It is below the backlog at which a coordinator sheds requests.
const maxInFlight = 128

// startTraffic sends requests at a steady rate, but keeps at most maxInFlight of them open. On a busy machine, requests
// are therefore late instead of being rejected for overload.
func (s *site) startTraffic(perSecond float64, ask func(ctx context.Context, k int) error) *bench.Traffic {
	slots := make(chan struct{}, maxInFlight)
	return bench.StartTraffic(s.ctx, perSecond, 0, func(ctx context.Context, k int) error {
		slots <- struct{}{}
		defer func() { <-slots }()
		return ask(ctx, k)
	})
}

// more waits until n more requests have completed.
func (s *site) more(t *bench.Traffic, n int) {
	s.t.Helper()
	from, _ := t.Answered()
	s.poll("traffic", func() bool {
		completed, _ := t.Answered()
		return completed >= from+n
	})
}

// unfailing fails the test if any request has failed. The string argument labels the current phase in the test log.
func (s *site) unfailing(t *bench.Traffic, while string) {
	s.t.Helper()
	f := t.Sum()
	s.t.Logf("%s: %s", while, f)
	if f.Failed > 0 {
		s.t.Errorf("%s: %d requests failed: %v", while, f.Failed, f.Faults)
	}
}
