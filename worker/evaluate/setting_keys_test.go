package evaluate

import (
	"slices"
	"testing"

	"cohort/coordinator/wire"
)

func TestDifferingKeys_UsesTheNamesOfTheJobFile(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*wire.TrainSettings)
		want   []string
	}{
		"nothing":         {change: func(*wire.TrainSettings) {}},
		"window":          {func(s *wire.TrainSettings) { s.Window = 50 }, []string{"data.window"}},
		"training window": {func(s *wire.TrainSettings) { s.Split.TrainWindow = 1 }, []string{"split.train_window"}},
		"test period":     {func(s *wire.TrainSettings) { s.Split.Time.Span = 2 }, []string{"split.test"}},
		"kind of split":   {func(s *wire.TrainSettings) { s.Split.Time = wire.TimeSplit{} }, []string{"split.by"}},
		"two sections": {func(s *wire.TrainSettings) {
			s.Train.WeightDecay = 0.1
			s.Model.Inputs = []string{"difficulty"}
		}, []string{"model.inputs", "train.weight_decay"}},
	} {
		old := wire.TrainSettings{Split: wire.Split{Time: wire.TimeSplit{Span: 1}}}
		edited := old
		c.change(&edited)
		if got := differingKeys(edited, old); !slices.Equal(got, c.want) {
			t.Errorf("%s: got the keys %q, want %q", name, got, c.want)
		}
	}
}
