package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

const (
	// recordingPrefix begins the path of the cluster that is recorded. Stored paths thus say nothing about the machine.
	recordingPrefix = "/tmp/cohort-kept-"
	// recordingHost is the address of the cluster that is recorded. The directories store the addresses of their nodes, and
	// no test listens on this host, so the stored addresses never lead to another test's cluster.
	recordingHost = "127.0.200.1"
	// recordingUser is the author of all recorded changes.
	recordingUser = "kept"
)

// With COHORT_UPDATE=1, this test builds each release whose directory is missing, and records the directory. It never
// replaces a directory.
func TestDataDirectory_RecordsMissingReleases(t *testing.T) {
	needProcesses(t)
	if os.Getenv("COHORT_UPDATE") == "" {
		t.Skip("runs only with COHORT_UPDATE=1")
	}
	for _, release := range keptReleases {
		if _, err := os.Stat(release.archivePath()); err == nil {
			continue
		}
		t.Run(release.name(), func(t *testing.T) { recordDirectory(t, release) })
	}
}

// recordDirectory populates a cluster of an old release, and saves its data directories and their expected contents.
func recordDirectory(t *testing.T, release keptRelease) {
	s := newRecordingSite(t, release)
	s.fillBeforeSnapshot(release)
	snapshots := s.causeRaftSnapshot(release)

	// The remaining changes are only in the Raft log.
	s.do("job", "run", s.writePipeline(release, 2), "-q")
	s.do("model", "note", served+"@2", "noted after the snapshot")
	s.answerAs("ada", "tail")
	s.answerAs("cleo", "tail")
	want := keptContents{Predictions: s.predictions()}
	s.stopWorkers()
	s.simulateFew(6, 30) // new events, so that no stage of the waiting job has a cached result
	want.WaitingJob = s.submitWaiting(s.writePipeline(release, 3))
	want.Responses = s.responses(s.keptRoutes(want.WaitingJob))
	want.Tracked = s.tracked()
	s.must(s.Signal("c1", syscall.SIGKILL)) // a graceful shutdown may save another snapshot
	if got := s.raftSnapshots(); !slices.Equal(got, snapshots) {
		t.Fatalf("Raft snapshots = %v, want %v: a later snapshot has shortened the log's tail", got, snapshots)
	}
	archive, err := packDirs(s.Dir, s.IDs()...)
	s.must(err)

	// Reading the attempts seals them, and running the job ends its wait, so both must follow the packing.
	s.start(s.IDs()...)
	want.WaitingWeights = s.awaitWeights(want.WaitingJob)
	want.Attempts = s.log(s.API)
	s.saveRecording(release.archivePath(), archive, release.contentsPath(), want)
}

// saveRecording writes an archive, and its expected contents as JSON.
func (s *site) saveRecording(archivePath string, archive []byte, contentsPath string, contents any) {
	s.t.Helper()
	text, err := json.MarshalIndent(contents, "", " ")
	s.must(err)
	s.must(os.MkdirAll(filepath.Dir(archivePath), 0o755))
	s.must(os.WriteFile(contentsPath, append(text, '\n'), 0o644))
	s.must(os.WriteFile(archivePath, archive, 0o644))
}

// newRecordingSite builds a release, and starts it on recordingHost.
func newRecordingSite(t *testing.T, release keptRelease) *site {
	t.Helper()
	s := configureRecordingSite(t, release.commit, release.name())
	s.start(s.IDs()...)
	s.awaitWorkers(keptLayout.Workers)
	return s
}

// configureRecordingSite builds a commit, and configures a cluster of that binary on recordingHost. It starts no process.
func configureRecordingSite(t *testing.T, commit, name string) *site {
	t.Helper()
	program, err := BuildRelease(t.Context(), commit)
	if err != nil {
		t.Fatal(err)
	}
	dir := recordingPrefix + name
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	t.Setenv("USER", recordingUser)
	s := configureSite(t, program, keptLayout, dir)
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute) // a Raft snapshot can take minutes
	t.Cleanup(cancel)
	s.ctx = ctx
	s.moveToHost(recordingHost)
	s.events = filepath.Join(s.Dir, "events.csv")
	s.simulateFew(5, 30)
	return s
}

// moveToHost changes the loopback address of all nodes and clients. The cluster must have a single coordinator.
func (s *site) moveToHost(host string) {
	s.t.Helper()
	move := strings.NewReplacer("127.0.0.1", host).Replace
	for _, id := range s.IDs() {
		s.editConfig(id, move)
	}
	s.HTTP = move(s.HTTP)
	s.Addrs = []string{s.HTTP}
	s.API = client.New(s.Addrs, client.Options{Actor: recordingUser})
	s.client.Base = move(s.client.Base)
}

// fillBeforeSnapshot creates a dataset, a deployed model, a schedule, sealed and unsealed attempts, and MLflow data.
func (s *site) fillBeforeSnapshot(release keptRelease) {
	s.t.Helper()
	s.do("data", "import", s.events, "--name", "imported", "-q")
	s.do("job", "run", s.writePipeline(release, 1), "-q")
	s.do("deploy", "start", served+"@1", "-q", "--p99", "0s", "--calibration", "0")
	s.awaitServing()

	const nightly = "name: nightly\nkind: graph\nschedule: 0 3 * * *\nstages: [{name: one, kind: noop}]\n"
	s.do("job", "run", s.writeJob(nightly), "-q")
	s.do("schedule", "pause", "nightly") // otherwise, the date of a test would decide whether a run is due

	s.answerAs("ada", "sealed")
	_, err := s.API.SealAttempts(s.ctx, 0)
	s.must(err)
	s.answerAs("ben", "unsealed")
	if release.level >= featurelevel.External {
		s.track()
	}
}

// writePipeline writes the job file of a pipeline that registers a version, and returns the file's path.
func (s *site) writePipeline(release keptRelease, seed int) string {
	s.t.Helper()
	return s.writeJob(fmt.Sprintf(`name: weekly
kind: pipeline
data: {events: %s, window: 20, columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: order_id}}
split: {test: 0.3, valid: 0.2, seed: 1}
model: %s
train: {workers: 1, batch: 16, epochs: 3, lr: 0.01, seed: %d}
register: {model: %s}
gates: %s
`, s.events, release.model, seed, served, gatesOpen))
}

// writeJob writes a job file, and returns its path.
func (s *site) writeJob(text string) string {
	s.t.Helper()
	path := filepath.Join(s.Dir, "job.yaml")
	s.must(os.WriteFile(path, []byte(text), 0o600))
	return path
}

// answerAs sends five attempts of a student. Their IDs contain the label.
func (s *site) answerAs(student, label string) {
	s.t.Helper()
	for k := range 5 {
		body := fmt.Sprintf(`{"id": "%s-%s-%d", "item": "%d", "skill": "%d", "correct": %t}`, student, label, k, 10+k, 1+k, k%2 == 0)
		_, err := s.client.Post(s.ctx, "/v1/students/"+student+"/attempts", body, nil)
		s.must(err)
	}
}

// causeRaftSnapshot makes the coordinator save a Raft snapshot, and returns the paths of its snapshots. An erasure would
// cause a snapshot too, but it would remain unfinished for an hour.
func (s *site) causeRaftSnapshot(release keptRelease) []string {
	s.t.Helper()
	before := s.raftSnapshots()
	isSaved := func() bool { return !slices.Equal(s.raftSnapshots(), before) }
	if !release.savesAtShutdown {
		s.addLogEntries(16384) // Raft checks every two to four minutes whether the log has this number of entries
		s.pollEvery(time.Second, "a Raft snapshot", isSaved)
	}
	for !isSaved() {
		s.addLogEntries(256)
		s.must(s.Terminate("c1"))
		s.start("c1")
		s.awaitServing()
	}
	return s.raftSnapshots()
}

// addLogEntries adds n entries to the Raft log.
func (s *site) addLogEntries(n int) {
	s.t.Helper()
	var group errgroup.Group
	group.SetLimit(64) // concurrent commands share a write to the disk
	for range n {
		group.Go(s.addLogEntry)
	}
	s.must(group.Wait())
}

// addLogEntry adds a Raft log entry that changes no record: it pauses the schedule that is already paused.
func (s *site) addLogEntry() error {
	_, err := s.client.Post(s.ctx, "/v1/schedules/nightly/pause", "{}", nil)
	if err != nil && strings.HasPrefix(err.Error(), "status 409") {
		return nil
	}
	return err
}

// raftSnapshots returns the paths of the coordinator's complete Raft snapshots.
func (s *site) raftSnapshots() []string {
	s.t.Helper()
	paths, err := filepath.Glob(filepath.Join(s.Dir, "c1", "raft", "snapshots", "*[0-9]"))
	s.must(err)
	return paths
}

// stopWorkers stops the workers gracefully, and waits until the coordinator assigns no tasks to them.
func (s *site) stopWorkers() {
	s.t.Helper()
	for k := range keptLayout.Workers {
		s.must(s.Terminate(WorkerID(k)))
	}
	s.awaitNoWorkers()
}

// awaitNoWorkers waits until no worker is ready.
func (s *site) awaitNoWorkers() {
	s.t.Helper()
	s.poll("no ready worker", func() bool {
		nodes, err := s.API.Nodes(s.ctx)
		return err == nil && !slices.ContainsFunc(nodes, func(n wire.NodeView) bool { return n.Status == wire.NodeReady })
	})
}

// submitWaiting submits a job to a cluster without workers, and returns the job's ID.
func (s *site) submitWaiting(path string) string {
	s.t.Helper()
	id, err := s.Submit(s.ctx, path)
	s.must(err)
	job, _, err := s.API.Job(s.ctx, id, 0, 0)
	s.must(err)
	for _, stage := range job.Stages {
		for _, task := range stage.TaskList {
			if task.Status != wire.Pending {
				s.t.Fatalf("status of a task of stage %s = %s, want %s", stage.Name, task.Status, wire.Pending)
			}
		}
	}
	return id
}

// keptRoutes returns the API routes whose responses are recorded.
func (s *site) keptRoutes(waitingJob string) []string {
	s.t.Helper()
	routes := []string{"/v1/keys", "/v1/schedules/nightly", "/v1/models/" + served + "/history"}
	routes = append(routes, "/v1/models/"+served+"/versions/1", "/v1/models/"+served+"/versions/2")
	jobs, err := s.API.Jobs(s.ctx)
	s.must(err)
	for _, job := range jobs {
		if job.Status.Final() || job.ID == waitingJob {
			routes = append(routes, "/v1/jobs/"+job.ID)
		}
	}
	datasets, err := s.API.Datasets(s.ctx)
	s.must(err)
	for _, dataset := range datasets {
		routes = append(routes, "/v1/datasets/"+dataset.ID)
	}
	sets, err := s.API.Features(s.ctx, true)
	s.must(err)
	for _, set := range sets {
		routes = append(routes, "/v1/features/"+set.ID)
	}
	return routes
}
