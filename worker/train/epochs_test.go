package train

import (
	"context"
	"errors"
	"fmt"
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

// Any member's result may end the stage, so each member reports all epochs before its result. The reported metrics
// match the training result.
func TestTrain_EachMemberReportsAllEpochs(t *testing.T) {
	t.Parallel()
	r := newRound(t, 2, traintest.NewStudents(80))
	results, errs := r.run(t.Context(), traintest.Settings())
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	want := decode(t, results[0])
	reports := make([]int, want.Epochs+1) // by epoch
	for k, e := range r.epochs {
		if e.Epoch < 1 || e.Epoch > want.Epochs || e.Loss <= 0 || e.Rate <= 0 || e.Seconds <= 0 {
			t.Fatalf("row %d is %+v", k, e)
		}
		reports[e.Epoch]++
	}
	for epoch, n := range reports[1:] {
		if n != 2 {
			t.Errorf("epoch %d is reported %d times, want once by each of two members", epoch+1, n)
		}
	}
	best := wire.BestEpoch(r.epochs)
	if best.Epoch != want.BestEpoch || best.ValidAUC != want.Valid.AUC || best.ValidLoss != want.Valid.LogLoss || best.ValidAccuracy != want.Valid.Accuracy {
		t.Errorf("the best epoch is %+v, the result %+v", best, want)
	}
}

// Short epochs are batched, and all epochs are resent after a rejection.
func TestEpochReporter_BatchesEpochsAndResendsAfterRejection(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var calls []string
		begin := time.Now()
		env := task.Env{Logger: slog.New(slog.DiscardHandler)}
		env.Epochs = func(_ context.Context, epochs []wire.EpochMetrics, _ *wire.RoundSteps) error {
			calls = append(calls, fmt.Sprintf("%v: %d–%d", time.Since(begin), epochs[0].Epoch, epochs[len(epochs)-1].Epoch))
			if len(calls) == 3 {
				return errors.New("refused")
			}
			return nil
		}
		r := startEpochReporter(t.Context(), env)
		var history []dkt.EpochReport
		for epoch := 1; epoch <= 30; epoch++ {
			history = append(history, dkt.EpochReport{Epoch: epoch})
			r.report(epochMetrics(history, nil))
			wait := time.NewTimer(350 * time.Millisecond)
			<-wait.C
		}
		history = append(history, dkt.EpochReport{Epoch: 31})
		r.report(epochMetrics(history, nil))
		r.finish()
		want := []string{"1s: 1–3", "2s: 4–6", "3s: 7–9", "10.5s: 1–31"}
		if d := cmp.Diff(want, calls); d != "" {
			t.Error(d)
		}
	})
}

// An unreachable coordinator delays the end of training by at most lastReportTimeout.
func TestEpochReporter_TimesOutIfCoordinatorIsUnreachable(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		env := task.Env{Logger: slog.New(slog.DiscardHandler)}
		env.Epochs = func(ctx context.Context, _ []wire.EpochMetrics, _ *wire.RoundSteps) error {
			<-ctx.Done()
			return ctx.Err()
		}
		r := startEpochReporter(t.Context(), env)
		r.report(epochMetrics([]dkt.EpochReport{{Epoch: 1}}, nil))
		begin := time.Now()
		r.finish()
		if took := time.Since(begin); took != lastReportTimeout {
			t.Errorf("waited %v, want %v", took, lastReportTimeout)
		}
	})
}
