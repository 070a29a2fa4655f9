package scrub

import (
	"io"
	"log/slog"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/cluster/blobs"
	"cohort/dataplane/lake"
)

func TestScrub_LimitsItsRate(t *testing.T) {
	t.Parallel()
	own, err := lake.OpenCache(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	random := rand.NewChaCha8([32]byte{})
	for range 4 {
		if _, _, err := own.Put(t.Context(), io.LimitReader(random, bytesPerSecond/2)); err != nil {
			t.Fatal(err)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		s := &scrubber{Config: Config{Files: blobs.New(blobs.Config{Own: own, Logger: slog.New(slog.DiscardHandler)})}}
		began := time.Now()
		err := s.scrubRange(t.Context(), "", "g")
		if took := time.Since(began); err != nil || took.Round(time.Second) != 2*time.Second {
			t.Errorf("got %v of simulated time, %v, want 2s", took, err)
		}
	})
}
