package placement_test

import (
	"strings"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestDecide_PlacesCommandsByProgram(t *testing.T) {
	t.Parallel()
	export := []string{"export"}
	shell := []string{"sh"}
	for name, tc := range map[string]struct {
		small       wire.Node
		smallStatus wire.NodeStatus
		large       []string
		want        string
	}{
		"allowed on one worker":   {small: wire.Node{Programs: export}, large: shell, want: "small"},
		"allowed on both":         {small: wire.Node{Programs: export}, large: export, want: "large"},
		"allowed nowhere":         {small: wire.Node{Programs: shell}, large: shell, want: "large"},
		"allowed in other pool":   {small: wire.Node{Programs: export, Pool: "red"}, large: shell, want: "large"},
		"worker without a list":   {large: shell, want: "small"},
		"allowing one is down":    {small: wire.Node{Programs: export}, smallStatus: wire.NodeDown, large: shell},
		"allowing one is drained": {small: wire.Node{Programs: export}, smallStatus: wire.NodeDraining, large: shell},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			c.addWorkerWithPrograms("small", 2, tc.small)
			c.addWorkerWithPrograms("large", 8, wire.Node{Programs: tc.large})
			if tc.smallStatus != "" {
				c.Must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: "small", Status: tc.smallStatus})
			}
			s := commandStage(0, 0)
			s.Settings = []byte(`{"command":["export","all"]}`)
			c.Submit("job", 0, s)
			c.Decide()

			var workers []string
			for _, k := range c.Running() {
				workers = append(workers, k.Node)
			}
			c.Expect("the command's worker", tc.want, strings.Join(workers, " "))
		})
	}
}

func (c *cluster) addWorkerWithPrograms(id string, cores int, n wire.Node) {
	c.Must(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{
		ID: id, Session: "s", Exec: true, Programs: n.Programs, Pool: n.Pool,
		Stages: stagekind.Versions(), Resources: wire.Resources{Cores: cores},
	}})
}
