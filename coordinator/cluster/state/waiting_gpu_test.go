package state_test

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

// nodeWithGPU registers a worker that offers the given percentage of its GPU.
func (l *log) nodeWithGPU(id string, gpu wire.GPU, offered int) {
	l.t.Helper()
	resources := wire.Resources{Cores: 1, MemoryMB: 1000, GPUs: wire.GPUs{offered}}
	l.must(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: id, Session: "s-" + id, Resources: resources, GPUs: []wire.GPU{gpu}}})
}

func TestWaiting_NamesSuspendedGPUThatCouldRunTheStage(t *testing.T) {
	const suspension = "GPU 0 of worker a is suspended: it computes wrong results"
	for name, c := range map[string]struct {
		capability     float64
		isDown, hasGPU bool
		want           bool
	}{
		"only GPU":      {want: true},
		"too old":       {capability: 6.1},
		"worker down":   {isDown: true},
		"a healthy GPU": {hasGPU: true},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLog(t)
			l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
			l.nodeWithGPU("a", wire.GPU{Capability: c.capability, Fault: "it computes wrong results"}, 0)
			if c.isDown {
				l.must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: "a", Status: wire.NodeDown})
			}
			if c.hasGPU {
				l.nodeWithGPU("b", wire.GPU{}, 100)
			}
			stage := batch("train")
			stage.GPU = 100
			l.submit("j", stage)

			reason := l.s.Read().Waiting("j")[0].Reason
			if got := strings.Contains(reason, suspension); got != c.want {
				t.Errorf("reason %q names the suspension = %v, want %v", reason, got, c.want)
			}
		})
	}
}
