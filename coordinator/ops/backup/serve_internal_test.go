package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"log/slog"
	"testing"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// installer is a Consensus that loads a restored state into its store.
type installer struct {
	Consensus
	store *state.Store
}

func (i installer) Restore(_ context.Context, from io.Reader, _ uint64, _ int64, _ func() error) error {
	return i.store.Restore(from)
}

func (installer) Confirm() (bool, error) { return false, nil }

func TestRestore_InstallsNoOutdatedLevel(t *testing.T) {
	for saved, want := range map[int]int{featurelevel.Oldest - 1: featurelevel.Newest, featurelevel.Oldest: featurelevel.Oldest} {
		cluster := state.New()
		s := New(Config{
			Core:      service.Core{State: cluster, Log: slog.New(slog.DiscardHandler), Now: time.Now},
			Consensus: installer{store: cluster}, DataDir: t.TempDir(), Coordinators: func() []wire.Coordinator { return nil },
		})
		old := state.New()
		if err := s.applyTo(old, wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: saved}); err != nil {
			t.Fatal(err)
		}
		var snapshot bytes.Buffer
		if _, err := old.Read().WriteBackup(&snapshot); err != nil {
			t.Fatal(err)
		}
		hash := fmt.Sprintf("%x", sha256.Sum256(snapshot.Bytes()))
		if _, err := s.restore(t.Context(), &snapshot, 1, hash); err != nil {
			t.Fatal(err)
		}
		if got := cluster.Read().Level(); got != want {
			t.Errorf("level after the restore of level %d = %d, want %d", saved, got, want)
		}
	}
}
