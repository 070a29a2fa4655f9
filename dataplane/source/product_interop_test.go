//go:build interop

package source_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/bench/chaos"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/source/servers"
	"cohort/dataplane/support/envtest"
	"cohort/dataplane/support/poll"
)

// product runs the real binary as two processes: a coordinator c1 and a worker w1.
type product struct {
	t   *testing.T
	api *client.Client
	*chaos.Cluster
}

var programs chaos.Programs

func TestMain(m *testing.M) {
	envtest.Clear()
	code := m.Run()
	if err := programs.Close(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = max(code, 1)
	}
	os.Exit(code)
}

// startProduct starts the real binary. The processes inherit the environment that the test has set.
func startProduct(t *testing.T) *product {
	t.Helper()
	dir := t.TempDir()
	binary, err := programs.Build(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	c, err := chaos.Configure(binary, dir, 1)
	if err != nil {
		t.Fatal(err)
	}
	p := &product{t, client.New([]string{c.HTTP}, client.Options{Patience: 30 * time.Second}), c}
	t.Cleanup(func() {
		c.Close()
		if t.Failed() {
			c.Logs(os.Stderr)
		}
	})
	if err := c.Start("c1", "w1"); err != nil {
		t.Fatal(err)
	}
	return p
}

// pipeline writes a job file with the given name and source, and a minimal model.
func (p *product) pipeline(name, source string) (file string) {
	p.t.Helper()
	file = filepath.Join(p.Dir, name+".yaml")
	text := fmt.Sprintf(`name: %s
kind: pipeline
%s
  columns: {student: user, item: item, skill: skill, correct: correct, time: at, id: id, elapsed: ms}
validate: {drift: false}
split: {test: 0.3, valid: 0.3, seed: 1}
model: {embed: 4, hidden: 4, dropout: 0.1}
train: {workers: 1, batch: 64, epochs: 1}
`, name, source)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		p.t.Fatal(err)
	}
	return file
}

// submit starts a run and leaves it running.
func (p *product) submit(file string, set ...string) (job string) {
	p.t.Helper()
	args := append([]string{"job", "run", "-detach", "-o", "json", file}, set...)
	var out string
	var err error
	p.poll("a job is taken", func() bool { out, err = p.Command(p.t.Context(), args...); return err == nil }, &err)
	lines := strings.Split(strings.TrimSpace(out), "\n")
	var j wire.JobView
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &j); err != nil {
		p.t.Fatal(err)
	}
	return j.ID
}

// view fetches a job, retrying until the coordinator is available.
func (p *product) view(job string) (j wire.JobView) {
	p.t.Helper()
	var err error
	p.poll("the coordinator answers", func() bool { j, err = p.api.JobStages(p.t.Context(), job, "all"); return err == nil }, &err)
	return j
}

// poll waits up to four minutes for the given condition to become true. On timeout, it fails the test and prints *why.
func (p *product) poll(what string, so func() bool, why *error) {
	p.t.Helper()
	if err := poll.Every(50*time.Millisecond).Within(4*time.Minute).Wait(p.t.Context(), so); err != nil {
		p.t.Fatalf("%s: %v (%v)", what, err, *why)
	}
}

// await waits until a stage of a job is done. The test fails if the job fails or stops.
func (p *product) await(job, stage string) (s wire.StageView) {
	p.t.Helper()
	var err error
	p.poll(stage+" of "+job+" is done", func() bool {
		j := p.view(job)
		if j.Status == wire.Failed || j.Status == wire.Stopped {
			p.t.Fatalf("%s %s: %s", job, j.Status, j.Reason)
		}
		s = stageOf(j, stage)
		return s.Status == wire.Done
	}, &err)
	return s
}

// ends waits until a job is done.
func (p *product) ends(job string) {
	p.t.Helper()
	var err error
	p.poll(job+" is done", func() bool {
		j := p.view(job)
		if j.Status == wire.Failed || j.Status == wire.Stopped {
			p.t.Fatalf("%s %s: %s", job, j.Status, j.Reason)
		}
		return j.Status == wire.Done
	}, &err)
}

func stageOf(j wire.JobView, name string) wire.StageView {
	for _, s := range j.Stages {
		if s.Name == name {
			return s
		}
	}
	return wire.StageView{}
}

// stop stops a job whose remaining stages are not needed.
func (p *product) stop(job string) {
	p.t.Helper()
	_, _ = p.api.Stop(p.t.Context(), job, wire.StopRequest{}) // the job may already have ended
	var err error
	p.poll(job+" stops", func() bool { return p.view(job).Status.Final() }, &err)
}

// extracted is the result of a run's extract and shard stages.
type extracted struct {
	Dataset, Shards string
	Events, Read    int64
	took            time.Duration
}

// extract runs a pipeline through its shard stage.
func (p *product) extract(file string, set ...string) extracted {
	p.t.Helper()
	job := p.submit(file, set...)
	e := p.finish(job)
	p.stop(job)
	return e
}

// finish waits for a job's shards.
func (p *product) finish(job string) (e extracted) {
	p.t.Helper()
	s := p.await(job, "extract")
	var told struct{ Dataset struct{ Events, Read int64 } }
	if err := json.Unmarshal(s.Result, &told); err != nil {
		p.t.Fatal(err)
	}
	e.Events, e.Read, e.Dataset = told.Dataset.Events, told.Dataset.Read, s.Outputs["dataset"]
	e.took = time.Duration(s.Ended-s.Started) * time.Millisecond
	e.Shards = p.await(job, "shard").Outputs["shards"]
	if e.Dataset == "" || e.Shards == "" {
		p.t.Fatalf("no hashes: %+v", e)
	}
	return e
}

// The following functions return the source sections of job files.

func csvSource(path string) string { return fmt.Sprintf("data:\n  events: %q", path) }

func postgresSource(ref string) string {
	return fmt.Sprintf("source: {kind: postgres, postgres: {url: %q, table: log}}\ndata:", ref)
}

func kafkaSource(s *servers.Kafka, topic string) string {
	return fmt.Sprintf("source: {kind: kafka, kafka: {brokers: [%q], topics: [%s]}}\ndata:", s.Plain, topic)
}

func lakeSource(url string) string {
	return fmt.Sprintf("source: {kind: lake, lake: {url: %q, pattern: \"day=*/*.parquet\"}}\ndata:", url)
}
