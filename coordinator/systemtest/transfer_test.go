package systemtest

import (
	"testing"

	"cohort/coordinator/wire"
)

// The leadership moves to the requested coordinator, or to any eligible coordinator if none is named. It does not move
// if no successor is available.
func TestSimulatedTransfer_MovesLeadershipToEligibleCoordinator(t *testing.T) {
	t.Parallel()
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		w.addCoordinator("c2")
		w.addCoordinator("c3")
		api := w.client("person")
		transfer := func(to, want string, refusal wire.Code) {
			t.Helper()
			leader, err := api.TransferLeadership(t.Context(), to)
			if leader != want || code(err) != refusal {
				t.Errorf("transfer to %q: %q leads, %v; want %q and %q", to, leader, err, want, refusal)
			}
		}
		transfer("c3", "c3", wire.OK)
		transfer("c3", "c3", wire.OK)
		transfer("c9", "", wire.CodeNotFound)
		w.net.Isolate("c1")
		if _, err := api.Submit(t.Context(), graphJob("without-c1")); err != nil {
			t.Fatal(err)
		}
		transfer("", "c2", wire.OK)
		transfer("c1", "", wire.CodeConflict)
		if got := w.leader(); got != "c2" {
			t.Errorf("%s leads after a transfer that was refused, want c2", got)
		}
		w.net.Heal("c1")
		w.awaitEqualStates()
	})
}

// A single coordinator cannot transfer its leadership.
func TestSimulatedTransfer_FailsWithSingleCoordinator(t *testing.T) {
	t.Parallel()
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		if _, err := w.client("person").TransferLeadership(t.Context(), ""); code(err) != wire.CodeConflict {
			t.Errorf("a lone coordinator hands over: %v", err)
		}
	})
}
