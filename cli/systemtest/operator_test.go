package systemtest

import (
	"strings"
	"testing"
	"time"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestUpgradeFinish_RequiresAllVotersToSupportFeatureLevel(t *testing.T) {
	t.Parallel()
	since := time.Date(2026, 12, 17, 4, 30, 0, 0, time.UTC).UnixMilli()
	c1 := wire.Coordinator{ID: "c1", Voter: true, Alive: true, Leader: true, Level: 5, Since: since}
	c2 := wire.Coordinator{ID: "c2", Voter: true, Alive: true, Level: 5, Since: since - 5000}
	old, gone, joins := c2, c2, c2
	old.Level, old.Since = 4, 0
	gone.Alive, gone.Level, gone.Since = false, 0, 0
	joins.ID, joins.Voter, joins.Level = "c3", false, 4
	newest := c1
	newest.Level = wire.FeatureLevel
	current := wire.Node{ID: "w1", Stages: stagekind.Versions()}
	behind, down := wire.Node{ID: "w2"}, wire.Node{ID: "w3", Status: wire.NodeDown}
	const returns = "is possible until 2026-12-18 04:30Z"
	for _, c := range []struct {
		name, command string
		level         int
		all           []wire.Coordinator
		code          int
		want          string
		workers       []wire.NodeView
	}{
		{"one is old", "finish", 4, []wire.Coordinator{c1, old}, 5, "feature level 5 is blocked by coordinator c2, which supports only level 4: upgrade it", nil},
		{"one is old", "status", 4, []wire.Coordinator{c1, old}, 0, "under way: feature level 5 is blocked by coordinator c2, which supports only level 4", nil},
		{"one is gone", "finish", 4, []wire.Coordinator{c1, gone}, 5, "coordinator c2, which is unreachable: start it, or remove it permanently", nil},
		{"all know it", "status", 4, []wire.Coordinator{c1, c2, joins}, 0, returns, nil},
		{"all know it", "finish", 4, []wire.Coordinator{c1, c2, joins}, 0, "feature level  5", nil},
		{
			"a worker is old", "finish", 5,
			[]wire.Coordinator{newest},
			5, "has tasks that worker w2 cannot run: upgrade or stop the worker",
			[]wire.NodeView{{Node: current}, {Node: behind}, {Node: down}},
		},
		{"nothing to do", "finish", 5, []wire.Coordinator{c1, c2}, 0, "finished", nil},
	} {
		f, url := newFake(t, map[string][]any{
			"GET /v1/status": {wire.StatusReply{Level: c.level, Index: 9}}, "GET /v1/nodes": {c.workers}, "GET /v1/coordinators": {c.all},
			"POST /v1/upgrade/finish": {wire.Upgrade{Level: 5, Next: 5}},
		})
		o := cohort(t, "", nil, "operator", "upgrade", c.command, "--addr", url)
		if o.code != c.code || !strings.Contains(o.out+o.err, c.want) {
			t.Errorf("%s, %s: %+v, want code %d and %q", c.name, c.command, o, c.code, c.want)
		}
		if asked, want := f.asked("POST /v1/upgrade/finish"), c.name == "all know it" && c.command == "finish"; asked != want {
			t.Errorf("%s, %s: the leader was asked: %t", c.name, c.command, asked)
		}
		reminded := cohort(t, "", nil, "node", "coordinators", "--addr", url).err
		if pending := c.level < c.all[0].Level; strings.Contains(reminded, "cohort operator upgrade finish") != pending {
			t.Errorf("%s: node coordinators says %q", c.name, reminded)
		}
	}
}
