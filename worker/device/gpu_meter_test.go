package device

import (
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

func TestGPUMeter_DropsOnlyTheReadingsOfAHungGPU(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		busy := wire.GPUUse{UtilizationPercent: new(int64(87))}
		release := make(chan struct{})
		var reads [2]atomic.Int64
		read := func(ordinal int) (wire.GPUUse, error) {
			count := reads[ordinal].Add(1)
			if ordinal == 0 && count > 1 {
				<-release
			}
			return busy, nil
		}
		m := NewGPUMeter(2, read, slog.New(slog.DiscardHandler))
		go m.Run(t.Context())

		sleep.For(t.Context(), time.Minute) // simulated time
		if diff := cmp.Diff([]wire.GPUUse{{}, busy}, m.Use()); diff != "" {
			t.Errorf("readings while GPU 0 hangs (-want +got):\n%s", diff)
		}
		if got := reads[0].Load(); got != 2 {
			t.Errorf("reads of the hung GPU = %d, want 2", got)
		}

		close(release)
		synctest.Wait()
		if diff := cmp.Diff([]wire.GPUUse{busy, busy}, m.Use()); diff != "" {
			t.Errorf("readings after GPU 0 has responded (-want +got):\n%s", diff)
		}
	})
}

func TestGPUMeter_LogsTheFirstOfConsecutiveErrors(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	m := NewGPUMeter(1, nil, slog.New(slog.NewTextHandler(&log, nil)))
	lost := errors.New("GPU is lost")
	for _, err := range []error{lost, lost, nil, lost} {
		m.recordReading(0, wire.GPUUse{}, err)
	}
	if got := strings.Count(log.String(), lost.Error()); got != 2 {
		t.Errorf("logged errors = %d, want 2", got)
	}
}
