package systemtest

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// coursePipeline takes the course, the training seed, whether there is a starter, the key "data", whether drift stops
// a run, the number of versions to keep, and the pipeline's name.
const coursePipeline = `name: %[7]s
kind: pipeline
course: %[1]s
schedule: {cron: "0 3 28 * *", min_new: 0.05, max_wait: 45d}
source: {kind: attempts}
validate: {drift: %[5]t}
model: {kind: rekt, hidden: 32}
train: {workers: 1, epochs: 6, batch: 8, lr: 0.03, seed: %[2]d}
gates: {improvement: 0}
register: {model: %[1]s, promote: true, starter: %[3]t, keep: %[6]d}
deploy: {replicas: 1, error_rate: 0, p99_ms: 0, calibration: 0}
%[4]s
`

// uploadAnswers uploads answers as a file, and returns the key "data" of a job that reads the file.
func (s *school) uploadAnswers(answers answerBook) string {
	if len(answers) == 0 {
		return ""
	}
	hash, err := lake.Write(s.t.Context(), s.api.Blobs(lake.ErrNotFound), answers.csv())
	if err != nil {
		s.violate("a file without erased students can be uploaded", "%v", err)
	}
	return fmt.Sprintf(`data: {events: "sha256:%s", events_name: answers.csv, columns: %s}`, hash, bookColumns)
}

// runPipeline stores the course's schedule and starts a run. High choices keep only the newest version.
func (s *school) runPipeline(c *courseLedger, choice int) error {
	return s.runFile(c, c.jobFile(choice, s.uploadEdition(c)))
}

func (c *courseLedger) jobFile(choice int, data string) string {
	return fmt.Sprintf(coursePipeline, c.name, 1+choice%3, c.name == liveCourse, data, c.checksDrift, choice/50, c.pipeline)
}

func (s *school) runFile(c *courseLedger, spec string) error {
	if _, err := s.api.PutSchedule(s.t.Context(), wire.ScheduleRequest{Spec: spec}); err != nil {
		s.violate("a valid job file is accepted", "%v", err)
		return err
	}
	s.expectSettingsOf(c, spec)
	_, err := s.api.TriggerSchedule(s.t.Context(), c.pipeline)
	return err
}

func (s *school) changeSchedule(c *courseLedger, choice int) (err error) {
	switch choice % 4 {
	case 0:
		_, err = s.api.TriggerSchedule(s.t.Context(), c.pipeline)
	case 1:
		_, err = s.api.PauseSchedule(s.t.Context(), c.pipeline, wire.CheckRequest{})
	case 2:
		_, err = s.api.ResumeSchedule(s.t.Context(), c.pipeline, wire.CheckRequest{})
	default:
		_, err = s.api.DeleteSchedule(s.t.Context(), c.pipeline, wire.CheckRequest{})
	}
	return err
}

// chooseJob returns the ID of one of a course's jobs. Choice 0 is the newest.
func (s *school) chooseJob(c *courseLedger, choice int) string {
	var ids []string
	for _, j := range s.view().Jobs(nil, 0) {
		if j.Kind != "serve" && strings.Contains(j.Name, c.name) {
			ids = append(ids, j.ID)
		}
	}
	return cmp.Or(choose(choice, ids...), "missing")
}

// chooseDataset returns the ID of a dataset. Choice 0 is the newest.
func (s *school) chooseDataset(choice int) string {
	datasets := s.view().Datasets(nil)
	if len(datasets) == 0 {
		return "missing"
	}
	slices.SortFunc(datasets, func(a, b *wire.Dataset) int { return cmp.Compare(b.CreateIndex, a.CreateIndex) })
	return choose(choice, datasets...).ID
}

func (s *school) cancelJob(c *courseLedger, _ int) error {
	_, err := s.api.Stop(s.t.Context(), s.chooseJob(c, 0), wire.StopRequest{})
	return err
}

func (s *school) retryJob(c *courseLedger, choice int) error {
	job := s.chooseJob(c, choice/20)
	from := choose(choice, "", "", "extract", "shard", "train", "evaluate", "register", "deploy")
	s.logf("    retry of %s from %q", job, from)
	_, err := s.api.Retry(s.t.Context(), job, wire.RetryRequest{From: from})
	return err
}

func (s *school) deleteJob(c *courseLedger, choice int) error {
	_, err := s.api.DeleteJob(s.t.Context(), s.chooseJob(c, choice), wire.DeleteRequest{})
	return err
}

func (s *school) deleteDataset(_ *courseLedger, choice int) error {
	_, err := s.api.DeleteDataset(s.t.Context(), s.chooseDataset(choice%4), wire.DeleteRequest{WithJobs: true})
	return err
}

// importExport uploads all answers of a course, and imports them or trains on them outside the pipeline.
func (s *school) importExport(c *courseLedger, choice int) error {
	kind := choose(choice, "kind: import", "kind: train\nmodel: {kind: rekt, hidden: 32}\ntrain: {workers: 1, epochs: 1}")
	_, err := s.api.Submit(s.t.Context(), fmt.Sprintf("name: export-%s\n%s\n%s\n", c.name, kind, s.uploadAnswers(c.answers)))
	return err
}

// reproduce trains the production version again. The job fails if the weights differ, which checkJobs reports.
func (s *school) reproduce(c *courseLedger, _ int) error {
	s.settle() // until an erasure has marked the version, a reproduction starts and finds that answers are missing
	v, ok := s.view().VersionNamed(nil, c.name, string(wire.Production))
	if !ok {
		return errNothingToChoose
	}
	_, err := s.api.Reproduce(s.t.Context(), c.name, v.Version)
	hasUpload := c.name == exportedCourse || len(c.added.editions) > 0
	lostUpload := hasUpload && len(s.erased) > 0
	if err != nil && !v.Starter && v.External == nil && v.Remaining == nil && !lostUpload {
		s.violate("the production version can be reproduced", "%v", err)
	}
	return err
}

// score scores all students with the production version, and compares the number of scored answers with the ledger.
func (s *school) score(c *courseLedger, _ int) error {
	v, ok := s.view().VersionNamed(nil, c.name, string(wire.Production))
	if !ok || len(c.answers) == 0 {
		return errNothingToChoose
	}
	const spec = "name: score-%[1]s\nkind: score\ncourse: %[1]s\nsource: {kind: attempts}\nscore: {model: %[1]s@%[2]d, format: csv}\n%[3]s\n"
	job, err := s.api.Submit(s.t.Context(), fmt.Sprintf(spec, c.name, v.Version, s.uploadAnswers(c.exported)))
	if err != nil {
		s.violate("a valid job file is accepted", "%v", err)
		return err
	}
	if s.hold.heldStage() != "" {
		return nil
	}
	s.settle()
	want := c.countAnswers()
	if got, err := s.countScoredAnswers(job.ID); err != nil || got != want {
		s.violate("scores count the acknowledged answers", "got %d, %v; want %d", got, err, want)
	}
	return nil
}

func (s *school) countScoredAnswers(job string) (total int, err error) {
	file, err := s.api.Scores(s.t.Context(), job, "csv")
	if err != nil {
		return 0, err
	}
	defer file.Close() //nolint:errcheck // read only
	rows, err := csv.NewReader(file).ReadAll()
	if err != nil {
		return 0, err
	}
	column := slices.Index(rows[0], "answers")
	for _, row := range rows[1:] {
		n, err := strconv.Atoi(row[column])
		if err != nil {
			return 0, err
		}
		total += n
	}
	return total, nil
}
