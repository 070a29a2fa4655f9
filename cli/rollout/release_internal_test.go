package rollout

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestRelease_SaysWhatHasChanged(t *testing.T) {
	serving := func(version int) wire.Deployment {
		return wire.Deployment{Routes: []wire.Route{{Version: version, Percent: 100}}}
	}
	earlier := wire.Rollback{Version: 1}
	before := Release{wire.Model{Production: 3, Rollbacks: []wire.Rollback{earlier}}, serving(3)}
	rolledBack := func(mark wire.Rollback) Release {
		return Release{wire.Model{Production: 2, Rollbacks: []wire.Rollback{earlier, mark}}, serving(2)}
	}
	starting := before
	starting.deployment.Next = 4
	for want, now := range map[string]Release{
		"traffic: 100 % @3 (unchanged); production: @3 (unchanged)":                         before,
		"traffic: 100 % @3 (unchanged); production: @3 (unchanged); @4 is being rolled out": starting,
		"traffic: none; production: @4":                                                     {model: wire.Model{Production: 4}},
		"traffic: 100 % @2; production: @2; @3 is rolled back":                              rolledBack(wire.Rollback{Version: 3}),

		"traffic: 100 % @2; production: @2; @3 is rolled back, and its schedule releases nothing until you edit its settings": rolledBack(
			wire.Rollback{Version: 3, Fingerprint: "f"}),
	} {
		if got := now.describeSince(before); got != want {
			t.Errorf("description = %q, want %q", got, want)
		}
	}
}
