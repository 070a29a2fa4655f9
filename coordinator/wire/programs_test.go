package wire_test

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestNode_MayAllow(t *testing.T) {
	listed := wire.Node{Exec: true, Programs: []string{"sh", "/opt/etl/*", "py*", "/opt/[x/sh"}}
	for name, c := range map[string]struct {
		node    wire.Node
		program string
		want    bool
	}{
		"no permission":     {program: "sh"},
		"no list":           {node: wire.Node{Exec: true}, program: "sh", want: true},
		"name":              {node: listed, program: "sh", want: true},
		"other name":        {node: listed, program: "bash"},
		"name pattern":      {node: listed, program: "python3", want: true},
		"path pattern":      {node: listed, program: "/opt//etl/export.sh", want: true},
		"parent directory":  {node: listed, program: "/opt/etl/../sh"},
		"relative path":     {node: listed, program: "./sh"},
		"path with bracket": {node: listed, program: "/opt/[x/sh", want: true},
	} {
		if got := c.node.MayAllow(c.program); got != c.want {
			t.Errorf("%s: MayAllow(%q) = %t, want %t", name, c.program, got, c.want)
		}
	}
}
