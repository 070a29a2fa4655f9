package monitor

import (
	"testing"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

func TestCountsForAlert_KeepsAnalysedCountsOnlyDuringPause(t *testing.T) {
	t.Parallel()
	s := New(Config{})
	m := wire.ServedModel{Name: "m", Version: 1}
	for remaining, want := range map[time.Duration]string{time.Hour: "analysed", -time.Second: ""} {
		s.reports.analyzed.Put(analysisKey(m), &analysis{live: "analysed", sufficesUntil: time.Now().Add(remaining)})
		if got := s.countsForAlert(state.New().Read(), m); got != want {
			t.Errorf("with %v of the pause left: got %q, want %q", remaining, got, want)
		}
	}
}
