package chaos

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dkt/simulate"
)

// memoryCase is a pipeline whose stages are measured.
type memoryCase struct {
	skills, students, answers int
	kind                      string // model kind; empty means dkt
	hidden, window            int
}

// The test runs pipelines of several sizes, with a fresh worker for each stage. The worker's peak memory must be 50 %
// to 100 % of the expected value, which is the stage's estimate plus an idle worker's memory.
func TestMemoryEstimates_MatchPeakUsage(t *testing.T) {
	t.Parallel()
	joinSoakGroup(t, "memory")
	for _, c := range []memoryCase{
		{100, 20_000, 50, "", 100, 100},
		{5_000, 20_000, 50, "", 100, 100},
		{50_000, 5_000, 50, "", 100, 100},
		{5_000, 4_000, 200, "", 200, 200},
		{100, 20_000, 50, "rekt", 32, 100},
		{100, 40_000, 100, "", 100, 100},
	} {
		t.Run(fmt.Sprintf("%d-skills-%d-answers-%s", c.skills, c.students*c.answers, c.kind), func(t *testing.T) {
			s := newSiteOf(t, binary(t), Layout{Coordinators: 1, Workers: 1})
			s.ctx = t.Context() // drop the default timeout, which the large cases could exceed
			idle, peaks := s.peak("w1"), s.measureStages(c)
			for _, p := range peaks {
				estimated := p.estimated + idle
				t.Logf("%-9s %5d MB, estimated were %5d", p.stage, p.measured, estimated)
				if p.estimated > 0 && (estimated < p.measured || estimated > 2*p.measured) {
					t.Errorf("%s needs %d MB, the estimate is %d", p.stage, p.measured, estimated)
				}
			}
		})
	}
}

// stagePeak is a worker's measured and estimated peak memory during a stage, in MB.
type stagePeak struct {
	stage               string
	measured, estimated int64
}

// measureStages runs the pipeline of a case, and then serves its model.
func (s *site) measureStages(c memoryCase) []stagePeak {
	s.t.Helper()
	f, err := os.Create(s.events)
	if err == nil {
		_, err = simulate.WriteCSV(f, simulate.Config{Students: c.students, Skills: c.skills, Answers: c.answers, Seed: 5})
		err = errors.Join(err, f.Close())
	}
	path := filepath.Join(s.t.TempDir(), "job.yaml")
	if err == nil {
		err = os.WriteFile(path, fmt.Appendf(nil, `name: measured
kind: pipeline
data: {events: %s, window: %d, columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: order_id}}
split: {test: 0.2, valid: 0.2, seed: 1}
model: {kind: %q, hidden: %d}
train: {workers: 1, batch: 32, epochs: 1}
register: {model: %s}
gates: %s
`, s.events, c.window, c.kind, c.hidden, served, gatesOpen), 0o600)
	}
	if err != nil {
		s.t.Fatal(err)
	}
	id, err := s.Submit(s.ctx, path)
	if err != nil {
		s.t.Fatal(err)
	}
	peaks := s.followStages(id)
	if j, err := s.Status(s.ctx, id); err != nil || j.Status != wire.Done {
		s.t.Fatalf("the pipeline: %+v, %v", j, err)
	}
	s.renew()
	s.do("deploy", "start", served+"@1", "-q", "--replicas", "1")
	d := s.await(live(1))
	return append(peaks, s.followStages(d.Jobs[1])...)
}

// followStages measures each stage of a job until the job ends or starts serving. It restarts the worker at the start
// of each stage, so that the previous stage does not affect the peak.
func (s *site) followStages(job string) (peaks []stagePeak) {
	s.t.Helper()
	s.poll("the job", func() bool {
		j, err := s.API.JobStages(s.ctx, job, "all")
		if err != nil {
			return false
		}
		for _, g := range j.Stages {
			if g.Status != wire.Running || len(g.TaskList) == 0 || g.TaskList[0].Node == "" {
				continue
			}
			if len(peaks) == 0 || peaks[len(peaks)-1].stage != g.Name {
				peaks = append(peaks, stagePeak{stage: g.Name})
				if g.Name != "serve" {
					s.renew()
				}
				return false
			}
			p := &peaks[len(peaks)-1]
			p.measured, p.estimated = max(p.measured, s.peak("w1")), g.TaskList[0].Granted.MemoryMB
			return g.Name == "serve"
		}
		return j.Status.Final()
	})
	return peaks
}

// renew kills the worker and starts it again.
func (s *site) renew() {
	s.t.Helper()
	err := s.Signal("w1", syscall.SIGKILL)
	if err == nil {
		err = s.Start("w1")
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// peak returns the peak memory of a node's process so far, in MB.
func (s *site) peak(id string) int64 {
	s.t.Helper()
	bytes, err := s.PeakMemory(id)
	if err != nil {
		s.t.Fatal(err)
	}
	return bytes >> 20
}
