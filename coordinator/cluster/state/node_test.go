package state_test

import (
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestNodeStatus_KeptDrainLastsUntilUndrain(t *testing.T) {
	type step func(*log)
	set := func(c wire.SetNodeStatus) step {
		c.Node = "a"
		return func(l *log) { l.must(wire.CmdNodeStatus, c) }
	}
	keep := set(wire.SetNodeStatus{Status: wire.NodeDraining, Reason: "drained by ann", Keep: true})
	drain := set(wire.SetNodeStatus{Status: wire.NodeDraining, Reason: "drained by a"})
	down := set(wire.SetNodeStatus{Status: wire.NodeDown})
	undrain := set(wire.SetNodeStatus{Status: wire.NodeReady})
	start := func(l *log) { l.node("a", "next", 1) }
	startWithField := func(l *log) {
		l.must(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: "a", Session: "forged", KeptDrain: "by itself"}})
	}
	const level = featurelevel.KeptDrains
	for name, c := range map[string]struct {
		level int
		steps []step
		want  wire.NodeStatus
	}{
		"plain drain":              {level, []step{drain, start}, wire.NodeReady},
		"crash":                    {level, []step{keep, start}, wire.NodeDraining},
		"graceful restart":         {level, []step{keep, drain, down, start}, wire.NodeDraining},
		"drained while down":       {level, []step{down, keep, down, start}, wire.NodeDraining},
		"undrained":                {level, []step{keep, start, undrain}, wire.NodeReady},
		"undrained while down":     {level, []step{keep, down, undrain}, wire.NodeDown},
		"started after undrain":    {level, []step{keep, down, undrain, start}, wire.NodeReady},
		"field in a registration":  {level, []step{startWithField, start}, wire.NodeReady},
		"previous release":         {level - 1, []step{keep, start}, wire.NodeReady},
		"previous release undrain": {level - 1, []step{down, undrain}, wire.NodeReady},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLogAt(t, c.level)
			l.node("a", "first", 1)
			for _, apply := range c.steps {
				apply(l)
			}
			n, _ := l.s.Read().Node(nil, "a")
			if n.Status != c.want {
				t.Errorf("status = %s, want %s", n.Status, c.want)
			}
		})
	}
}
