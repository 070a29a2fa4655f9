package chaos

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// courseRecorder is release 1.29.0. It keeps the feature level of a directory that it opens, and writes that level's formats.
const courseRecorder = "94ea898f4afe3b2976e34223d4a33637ae08c59c"

// courseModel has the sections that the jobs of a course share. The smallest rekt model would make the archives too large.
const courseModel = `kind: pipeline
mask: {key: "file:` + maskKeyFile + `"}
split: {test: 0.3, valid: 0.2, seed: 1}
model: {kind: dkt, embed: 8, hidden: 8}
`

// With COHORT_UPDATE=1, this test records each course that is missing. It never replaces a course.
func TestStoredCourse_RecordsMissingLevels(t *testing.T) {
	needProcesses(t)
	if os.Getenv("COHORT_UPDATE") == "" {
		t.Skip("writes to testdata, so it runs only with COHORT_UPDATE=1")
	}
	for _, release := range keptReleases {
		if _, err := os.Stat(coursePath(release.level, "tar.gz")); err != nil && slices.Contains(keptCourseLevels, release.level) {
			t.Run(release.name(), func(t *testing.T) { recordCourse(t, release) })
		}
	}
}

// recordCourse runs a course at the feature level of a release, and saves the cluster and its expected contents.
func recordCourse(t *testing.T, release keptRelease) {
	s := configureRecordingSite(t, courseRecorder, fmt.Sprintf("course-%d", release.level))
	s.must(unpackDirs(release.archivePath(), s.Dir))
	s.must(os.WriteFile(filepath.Join(s.Dir, maskKeyFile), []byte("the mask key of the kept courses\n"), 0o600))
	s.configureCourse()
	s.start("c1")
	s.awaitLeader()
	s.retireKeptModel(release)
	s.start("w1", "w2")

	var want courseContents
	want.ErasedVersion = s.runFirstWeeks()
	want.Serving = s.eraseStudent(erasedStudent)
	s.do("deploy", "start", fmt.Sprintf("%s@%d", served, want.Serving), "-q", "--p99", "0s", "--calibration", "0")
	s.awaitVersion(want.Serving)
	want.Predictions = s.predictions()
	if release.level >= featurelevel.KeptAnswers {
		s.must(os.Remove(filepath.Join(s.Dir, weekFile(1)))) // only the cluster has these answers now
	}
	s.createTokens()
	study := s.runStudy()
	want.HalfTrainedJob = s.interruptTraining()
	want.Responses = s.responses([]string{
		"/v1/tokens", "/v1/studies/" + study, "/v1/schedules/" + courseSchedule,
		fmt.Sprintf("/v1/models/%s/versions/%d", served, want.Serving),
	})
	want.Responses["/v1/forgotten"] = s.erasureRecords()
	s.atLevel(release.level, release.commit != courseRecorder)
	s.must(s.Signal("c1", syscall.SIGKILL))
	archive, err := packDirs(s.Dir, append(s.IDs(), lakeDir, maskKeyFile)...)
	s.must(err)

	s.start(s.IDs()...)
	want.HalfTrainedWeights = s.awaitWeights(want.HalfTrainedJob)
	s.saveRecording(coursePath(release.level, "tar.gz"), archive, coursePath(release.level, "json"), want)
}

// retireKeptModel stops the work of a kept directory, and deletes its model and datasets if the level allows that. A
// course needs only the directory's feature level.
func (s *site) retireKeptModel(release keptRelease) {
	s.t.Helper()
	s.do("schedule", "delete", "nightly")
	s.do("deploy", "stop", served)
	jobs, err := s.API.Jobs(s.ctx)
	s.must(err)
	for _, job := range jobs {
		if !job.Status.Final() && job.Name == "weekly" {
			s.do("job", "stop", job.ID)
		}
	}
	if release.level < featurelevel.VersionLimits {
		return
	}
	s.do("model", "delete", served, "--all")
	datasets, err := s.API.Datasets(s.ctx)
	s.must(err)
	for _, dataset := range datasets {
		s.do("data", "delete", dataset.ID, "--with-jobs")
	}
	s.do("operator", "gc")
}

// runFirstWeeks stores the course's schedule, and runs it once per recorded week. It promotes the last run's version,
// and returns the version's number.
func (s *site) runFirstWeeks() int {
	s.t.Helper()
	s.writeWeek(1)
	s.do("job", "run", "-q", s.writeJob(courseModel+fmt.Sprintf(`name: %s
schedule: 0 3 * * *
source: {kind: lake, lake: {url: %s}}
data:
  window: 20
  columns: {student: student, item: item, skill: skill, correct: correct, time: answered, id: id, updated: changed}
train: {workers: 1, batch: 16, epochs: 6, lr: 0.05, seed: 1}
register: {model: %s}
gates: %s
`, courseSchedule, lakeDir, served, gatesOpen)))
	s.do("schedule", "pause", courseSchedule) // otherwise, the date of a test would decide whether a run is due
	for week := 2; week <= recordedWeeks; week++ {
		s.writeWeek(week)
		s.runSchedule()
	}
	version := s.newestVersion().Version
	s.do("model", "promote", fmt.Sprintf("%s@%d", served, version))
	return version
}

func (s *site) newestVersion() wire.ModelVersion {
	s.t.Helper()
	model, _, err := s.API.Model(s.ctx, served, 0, 0)
	s.must(err)
	return slices.MaxFunc(model.List, func(a, b wire.ModelVersion) int { return a.Version - b.Version })
}

// eraseStudent erases a student, and returns the version that was retrained without the student.
func (s *site) eraseStudent(student string) int {
	s.t.Helper()
	before := s.newestVersion().Version
	s.do("student", "forget", student, "--yes")
	s.poll("the erasure of the old weights", func() bool {
		erasures, err := s.API.Forgotten(s.ctx)
		s.must(err)
		return s.newestVersion().Version > before && len(erasures.Models) == 0 && len(erasures.Waiting) == 0
	})
	return s.newestVersion().Version
}

// erasureRecords waits until the erasure has ended, and returns the response of /v1/forgotten without the lists of
// remaining work, which depend on the clock.
func (s *site) erasureRecords() map[string]any {
	s.t.Helper()
	s.poll("the end of the erasure", func() bool {
		erasures, err := s.API.Forgotten(s.ctx)
		return err == nil && erasures.Students[0].Erased != 0
	})
	response, _ := s.getJSON("/v1/forgotten").(map[string]any)
	return map[string]any{"students": response["students"]}
}

// createTokens creates a token that never expires, and a revoked token.
func (s *site) createTokens() {
	s.t.Helper()
	create := func(name, secret string) string {
		hash := fmt.Sprintf("%x", sha256.Sum256([]byte(secret)))
		token, err := s.API.CreateToken(s.ctx, wire.Token{Name: name, Role: wire.AccessViewer, Hash: hash})
		s.must(err)
		return token.ID
	}
	create("dashboard", viewerToken)
	_, err := s.API.RevokeToken(s.ctx, create("leaver", revokedToken))
	s.must(err)
}

// submitOnUpload submits a pipeline that trains on a simulated log, and returns the job's ID. keys are further lines of
// its job file.
func (s *site) submitOnUpload(keys string) string {
	s.t.Helper()
	const columns = "{student: user_id, item: problem_id, skill: skill_id, correct: correct, time: order_id}"
	data := fmt.Sprintf("data: {events: %s, window: 20, columns: %s}\n", s.events, columns)
	id, err := s.Submit(s.ctx, s.writeJob(courseModel+data+keys))
	s.must(err)
	return id
}

// runStudy runs a hyperparameter search that prunes trials, and returns the job's ID.
func (s *site) runStudy() string {
	s.t.Helper()
	id := s.submitOnUpload(`name: study
train: {workers: 1, batch: 16, epochs: 2, lr: 0.01, seed: 1}
tune: {trials: 4, epochs: 2, rungs: [1], space: {train.lr: {low: 0.002, high: 0.05, log: true}}}
`)
	s.awaitWeights(id)
	return id
}

// interruptTraining kills the workers during a training run that has a checkpoint, and returns the job's ID.
func (s *site) interruptTraining() string {
	s.t.Helper()
	id := s.submitOnUpload("name: interrupted\ntrain: {workers: 1, batch: 1, epochs: 100, patience: 100, lr: 0.0002, seed: 2}\n")
	isHalfTrained := func() bool {
		job, _, err := s.API.Job(s.ctx, id, 0, 0)
		s.must(err)
		if job.Status.Final() {
			s.t.Fatalf("job %s has ended (%s) before it was interrupted: give it more epochs", id, job.Status)
		}
		return slices.ContainsFunc(job.Stages, func(stage wire.StageView) bool { return stage.Checkpoint != nil })
	}
	s.poll("a checkpoint", isHalfTrained)
	for k := range keptLayout.Workers {
		s.must(s.Signal(WorkerID(k), syscall.SIGKILL))
	}
	s.awaitNoWorkers()
	s.poll("an unfinished job with a checkpoint", isHalfTrained)
	return id
}
