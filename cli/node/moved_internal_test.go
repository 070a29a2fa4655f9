package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

// startPair starts two coordinators that listen on all addresses, and advertise different loopback addresses.
func startPair(t *testing.T) (first, second *CoordinatorNode) {
	t.Helper()
	c := podConfig(t, "c1")
	c.Advertise = "127.0.0.1"
	first = mustStartCoordinator(t, c)
	c = podConfig(t, "c2")
	c.Advertise = "127.0.0.2"
	c.Join = []string{loopbackAddress(first)}
	second = mustStartCoordinator(t, c)
	awaitForwarding(t, []*CoordinatorNode{first, second})
	return first, second
}

func TestJoin_DoesNotTakeAMovedCoordinatorForItsDuplicate(t *testing.T) {
	t.Parallel()
	first, second := startPair(t)
	moved := second.currentConfig()
	err := second.Close()
	if err != nil {
		t.Fatal(err)
	}
	moved.Advertise = "127.0.0.3"
	moved.Gossip = "" // the leader then knows only the former address, at which the coordinator still answers

	second = mustStartCoordinator(t, moved)

	api := loopbackClient(t, first)
	pollUntil(t, "the new address is in the Raft configuration", func(ctx context.Context) error {
		select {
		case refusal := <-second.Refused():
			t.Fatal(refusal)
		default:
		}
		all, err := api.Coordinators(ctx)
		hasMoved := func(c wire.Coordinator) bool { return strings.HasPrefix(c.Raft, "127.0.0.3:") }
		if err == nil && !slices.ContainsFunc(all, hasMoved) {
			err = fmt.Errorf("got %+v", all)
		}
		return err
	})
}

func TestStartCoordinator_NamesTheFormerIDOfARenamedMember(t *testing.T) {
	t.Parallel()
	_, second := startPair(t)
	renamed := second.currentConfig()
	renamed.ID = "mistyped"
	renamed.Raft = second.current().raft
	logged, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err := errors.Join(err, second.Close()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = logged.Close() })
	renamed.Logger = slog.New(slog.NewTextHandler(logged, nil))

	mustStartCoordinator(t, renamed)

	pollUntil(t, "the log advises the id c2", func(context.Context) error {
		text, err := os.ReadFile(logged.Name())
		if err == nil && !strings.Contains(string(text), "id: c2") {
			err = fmt.Errorf("got %q", text)
		}
		return err
	})
}
