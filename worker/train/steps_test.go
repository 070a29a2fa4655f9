package train

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dkt"
	"cohort/worker/task"
	"cohort/worker/train/traintest"
)

func TestTrain_EachMemberReportsItsLastStep(t *testing.T) {
	t.Parallel()
	r := newRound(t, 2, traintest.NewStudents(80))
	_, errs := r.run(t.Context(), traintest.Settings())
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	last := int64(0)
	for _, p := range r.progress {
		last = max(last, p.Done)
	}
	complete := 0
	for _, steps := range r.steps {
		if steps.FirstStep == 1 && steps.LastStep == last {
			complete++
		}
	}
	if complete < 2 {
		t.Errorf("%d reports cover the steps 1 to %d, want one from each of two members: %+v", complete, last, r.steps)
	}
}

func TestMonitor_ReportsFirstStepAtOnceAndThenPeriodically(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		reports := make(chan wire.RoundSteps, 2)
		env := task.Env{Logger: slog.New(slog.DiscardHandler), Progress: func(wire.Progress) {}}
		env.Epochs = func(_ context.Context, _ []wire.EpochMetrics, steps *wire.RoundSteps) error {
			reports <- *steps
			return nil
		}
		m := newMonitor(env, nil, startEpochReporter(t.Context(), env), dkt.Config{Epochs: 5})
		round := wire.Round{Number: 7, Members: []wire.Member{{Task: "a"}, {Task: "b"}}}
		m.steps = &roundSteps{round: round, balancer: &balancer{shares: []int{600, 400}}}

		begin := time.Now()
		m.StepDone(dkt.StepReport{Epoch: 3, Step: 4, Steps: 10}, nil)
		m.StepDone(dkt.StepReport{Epoch: 3, Step: 5, Steps: 10}, nil)
		want := wire.RoundSteps{Round: 7, FirstStep: 24, LastStep: 24, Shares: map[string]int{"a": 600, "b": 400}}
		if d := cmp.Diff(want, <-reports); d != "" {
			t.Errorf("report (-want +got):\n%s", d)
		}
		if delay := time.Since(begin); delay != 0 {
			t.Errorf("the report was sent after %v, want no delay", delay)
		}

		m.savesCheckpoints = true
		m.recordStep(dkt.StepReport{Epoch: 3, Step: 6, Steps: 10}, begin.Add(reportStepsEvery))
		m.recordStep(dkt.StepReport{Epoch: 3, Step: 7, Steps: 10}, begin)
		m.reporter.finish()
		want.LastStep = 26
		if d := cmp.Diff(want, <-reports); d != "" {
			t.Errorf("periodic report (-want +got):\n%s", d)
		}
	})
}
