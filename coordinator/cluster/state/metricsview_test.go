package state_test

import (
	"fmt"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestJobMetrics_ReportsTheLengthOfTheWinningTrial(t *testing.T) {
	for schedule, want := range map[string]wire.StageMetrics{
		"constant":      {Planned: 6},
		jobfile.Falling: {Planned: 27, Length: jobfile.LengthAuto},
	} {
		t.Run(schedule, func(t *testing.T) {
			l := newLog(t)
			l.node("a", "s-a", 1)
			train := batch("train", "tune")
			train.Kind = stagekind.Train
			train.Inputs = map[string]string{"best": "tune/best"}
			own := jobfile.TrainSpec{Epochs: 6, Schedule: jobfile.Falling, Length: jobfile.LengthScaled}
			train.Settings = settingsOf(t, wire.TrainSettings{Train: own})
			l.submit("j", batch("tune"), train)
			result := fmt.Appendf(nil, `{"tune": {"best": {"train.schedule": %q}}}`, schedule)
			l.report("j", "tune", wire.TaskResult{Outputs: map[string]string{"best": hashOf("best")}, Result: result})

			got := l.metrics("j")
			if got.Planned != want.Planned {
				t.Errorf("planned epochs = %d, want %d", got.Planned, want.Planned)
			}
			if got.Length != want.Length {
				t.Errorf("length = %q, want %q", got.Length, want.Length)
			}
		})
	}
}
