package state_test

import (
	"strings"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

func TestLeftovers_ReopenCleanupsUntilDropped(t *testing.T) {
	t.Parallel()
	store := state.New()
	index := uint64(0)
	apply := func(n wire.Number, body any) uint64 {
		t.Helper()
		env, err := state.Envelope(n, body, "test", "")
		if err != nil {
			t.Fatal(err)
		}
		index++
		env.Time = int64(index)
		if err := store.Apply(index, env).Err(); err != nil {
			t.Fatal(err)
		}
		return index
	}
	apply(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
	apply(wire.CmdForgetStudents, wire.ForgetStudents{Students: []wire.ForgottenStudent{{Salt: []byte("salt"), ID: "ada"}}})
	through := apply(wire.CmdErase, wire.Erase{Students: []string{"ada"}})
	checkClean := func(when string, want bool) {
		t.Helper()
		got := store.Read().CleanedDisks()[0].Through == through
		if got != want {
			t.Errorf("%s: clean = %t, want %t", when, got, want)
		}
	}
	dropped := strings.Repeat("a", 64)
	lifted := strings.Repeat("b", 64)
	later := strings.Repeat("c", 64)

	apply(wire.CmdCleanedDisk, wire.CleanedDisk{Coordinator: "c1", Through: through})
	listed := apply(wire.CmdUpdateLeftovers, wire.UpdateLeftovers{Add: []string{dropped}})
	checkClean("after a new entry", false)
	apply(wire.CmdCleanedDisk, wire.CleanedDisk{Coordinator: "c1", Through: through})
	checkClean("after a report that predates the entry", false)
	apply(wire.CmdCleanedDisk, wire.CleanedDisk{Coordinator: "c1", Through: through, Leftovers: listed})
	checkClean("after a new report", true)

	apply(wire.CmdUpdateLeftovers, wire.UpdateLeftovers{Add: []string{lifted, later}})
	apply(wire.CmdUpdateLeftovers, wire.UpdateLeftovers{Lift: []string{lifted}, DropThrough: listed})
	for hash, want := range map[string]bool{dropped: false, lifted: false, later: true} {
		if got := store.Read().IsLeftover(hash); got != want {
			t.Errorf("IsLeftover(%.4s) = %t, want %t", hash, got, want)
		}
	}
}
