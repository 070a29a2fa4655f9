package chaos

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"cohort/coordinator/wire"
)

// trainings runs the same job repeatedly. Every run must produce the same weights.
type trainings struct {
	s     *site
	spec  string
	want  string // hash of the weights
	quit  chan struct{}
	ended chan error
}

// startTrainings does one fault-free run for the reference hash, and then repeats the job in the background.
func (s *site) startTrainings() *trainings {
	s.t.Helper()
	s.simulateFew(7, 300)
	r := &trainings{s: s, quit: make(chan struct{}), ended: make(chan error, 1), spec: fmt.Sprintf(`name: again
kind: train
data: {events: "%s", columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: order_id}}
split: {test: 0.2, valid: 0.2, seed: 1}
model: {embed: 32, hidden: 32, dropout: 0.1}
train: {workers: {min: 1, max: 2}, batch: 16, epochs: 40, patience: 0, seed: 42}
`, s.upload(s.events))}
	var err error
	if r.want, err = r.once(); err != nil {
		s.t.Fatal(err)
	}
	go func() { r.ended <- r.run() }()
	return r
}

// repeatGolden runs the golden job (see jobText) repeatedly in the background.
func (s *site) repeatGolden() *trainings {
	s.t.Helper()
	events, golden := filepath.Join(s.t.TempDir(), "events.csv"), Models()[0]
	if err := writeEvents(events); err != nil {
		s.t.Fatal(err)
	}
	r := &trainings{
		s: s, quit: make(chan struct{}), ended: make(chan error, 1),
		// The previous release does not know train.workers.grow.
		spec: fmt.Sprintf(strings.Replace(jobText, ", grow: always", "", 1), s.upload(events), golden.spec), want: golden.Golden,
	}
	go func() { r.ended <- r.run() }()
	return r
}

// upload stores a file in the cluster and returns the reference to use in a job file.
func (s *site) upload(path string) string {
	s.t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		s.t.Fatal(err)
	}
	hash, _, err := s.API.Blobs().Put(s.ctx, bytes.NewReader(text))
	if err != nil {
		s.t.Fatal(err)
	}
	return "sha256:" + hash
}

func (r *trainings) run() error {
	for count := 0; ; count++ {
		select {
		case <-r.quit:
			r.s.t.Logf("%d trainings ended with weights %s", count, r.want)
			return nil
		default:
		}
		if got, err := r.once(); err != nil || got != r.want {
			return fmt.Errorf("training %d ended with weights %s, want %s: %w", count+1, got, r.want, err)
		}
	}
}

// once runs the job and returns the hash of the weights. It also checks that every epoch has metrics.
func (r *trainings) once() (string, error) {
	reply, err := r.s.API.Submit(r.s.ctx, r.spec)
	if err != nil {
		return "", err
	}
	job, err := r.s.Await(r.s.ctx, reply.ID, func(Job) bool { return false })
	if err == nil && job.Status != wire.Done {
		err = errors.New(job.Reason)
	}
	if err != nil {
		return job.Hash, err
	}
	m, _, err := r.s.API.JobMetrics(r.s.ctx, reply.ID, 0, 0)
	if err == nil && (len(m.Stages) != 1 || m.Stages[0].Planned == 0 || len(m.Stages[0].Epochs) != m.Stages[0].Planned) {
		err = fmt.Errorf("metrics of epochs are missing: %+v", m.Stages)
	}
	return job.Hash, err
}

// stop waits for the current run to end and returns the first error.
func (r *trainings) stop() error {
	close(r.quit)
	return <-r.ended
}
