package state_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestWaitReason_NamesOnlyRequestedResources(t *testing.T) {
	const level = featurelevel.ReplicaWaits
	for want, c := range map[string]struct {
		level     int
		resources wire.Resources
	}{
		"waits for a worker":                                          {level, wire.Resources{}},
		"waits for a worker with 700 MB of free memory":               {level, wire.Resources{MemoryMB: 700}},
		"waits for a worker with free cores and 70 MB of free memory": {level, wire.Resources{Cores: 1, MemoryMB: 70}},
		"waits for a worker with free cores":                          {level - 1, wire.Resources{}},
	} {
		l := newLogAt(t, c.level)
		l.submit("j", wire.Stage{Name: "serve", Kind: stagekind.Serve, Run: jobfile.Service, Tasks: 1, Resources: c.resources})
		s, _ := l.s.Read().Stage(nil, "j", "serve")
		if s.Reason != want {
			t.Errorf("level %d: reason = %q, want %q", c.level, s.Reason, want)
		}
	}
}
