package wire_test

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

func TestCheckMigration_WaitsForRunningOldVotersAndForMostVoters(t *testing.T) {
	upgraded := func(id string) wire.Coordinator { return wire.Coordinator{ID: id, Voter: true, Alive: true, Level: 30} }
	down := func(id string) wire.Coordinator { return wire.Coordinator{ID: id, Voter: true} }
	tests := []struct {
		name     string
		all      []wire.Coordinator
		waitsFor string // empty if the migration may start
	}{
		{name: "single voter", all: []wire.Coordinator{upgraded("c1")}},
		{name: "dead voter", all: []wire.Coordinator{upgraded("c1"), upgraded("c2"), down("c3")}},
		{name: "old non-voter", all: []wire.Coordinator{upgraded("c1"), {ID: "c2", Alive: true, Level: 27}}},
		{
			name: "running old voter", waitsFor: "coordinator c3, which supports only level 29",
			all: []wire.Coordinator{upgraded("c1"), upgraded("c2"), {ID: "c3", Voter: true, Alive: true, Level: 29}},
		},
		{name: "half of the voters", all: []wire.Coordinator{upgraded("c1"), down("c2")}, waitsFor: "coordinator c2 to report"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			err := wire.CheckMigration(27, 30, test.all)
			if test.waitsFor == "" && err != nil {
				t.Errorf("error = %v, want none", err)
			}
			if test.waitsFor != "" && (err == nil || !strings.Contains(err.Error(), test.waitsFor)) {
				t.Errorf("error = %v, want one that contains %q", err, test.waitsFor)
			}
		})
	}
}
