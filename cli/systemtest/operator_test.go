package systemtest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestUpgradeCommands_ShowWhatBlocksTheUpgrade(t *testing.T) {
	t.Parallel()
	const previous, next = featurelevel.Oldest, featurelevel.Newest
	since := time.Date(2026, 12, 17, 4, 30, 0, 0, time.UTC).UnixMilli()
	c1 := wire.Coordinator{ID: "c1", Voter: true, Alive: true, Leader: true, Level: next, Since: since}
	c2 := wire.Coordinator{ID: "c2", Voter: true, Alive: true, Level: next, Since: since - 5000}
	old := wire.Coordinator{ID: "c2", Voter: true, Alive: true, Level: previous}
	gone := wire.Coordinator{ID: "c2", Voter: true}
	joining := wire.Coordinator{ID: "c3", Alive: true, Level: previous}
	const beforeNewStages = featurelevel.EarlyStopping - 1 // a worker blocks only a level that changes a kind of stage
	oldStages := stagekind.Versions()
	for kind := range oldStages {
		oldStages[kind] = []int{stagekind.VersionAt(kind, beforeNewStages)}
	}
	workers := []wire.NodeView{
		{Node: wire.Node{ID: "w1", Stages: stagekind.Versions()}},
		{Node: wire.Node{ID: "w2", Stages: oldStages}},
		{Node: wire.Node{ID: "w3", Stages: oldStages, Status: wire.NodeDown}},
	}
	for name, c := range map[string]struct {
		command string
		level   int
		others  []wire.Coordinator
		workers []wire.NodeView
		finish  any // the leader's response, or nil if it must not be asked
		code    int
		want    string
	}{
		"old voter": {
			command: "status", level: previous, others: []wire.Coordinator{old},
			want: fmt.Sprintf("under way: feature level %d is blocked by coordinator c2, which supports only level %d", next, previous),
		},
		"unreachable voter": {
			command: "status", level: previous, others: []wire.Coordinator{gone},
			want: "coordinator c2, which is unreachable: start it, or remove it permanently",
		},
		"old worker": {
			command: "status", level: beforeNewStages, workers: workers,
			want: "has tasks that worker w2 cannot run: upgrade or stop the worker",
		},
		"not blocked": {
			command: "status", level: previous, others: []wire.Coordinator{c2, joining}, want: "is possible until 2026-12-18 04:30Z",
		},
		"refused": {
			command: "finish", level: previous, others: []wire.Coordinator{old},
			finish: &wire.Error{Code: wire.CodeConflict, Message: "blocked by c2"}, code: 5, want: "blocked by c2",
		},
		"finished": {
			command: "finish", level: previous, others: []wire.Coordinator{c2, joining},
			finish: wire.Upgrade{Level: next, Next: next}, want: fmt.Sprintf("feature level  %d", next),
		},
		"nothing to do": {command: "finish", level: next, others: []wire.Coordinator{c2}, want: "finished"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, url := newFake(t, map[string][]any{
				"GET /v1/status":          {wire.StatusReply{Level: c.level, Index: 9}},
				"GET /v1/nodes":           {c.workers},
				"GET /v1/coordinators":    {append([]wire.Coordinator{c1}, c.others...)},
				"POST /v1/upgrade/finish": {c.finish},
			})
			o := cohort(t, "", nil, "operator", "upgrade", c.command, "--addr", url)
			if o.code != c.code || !strings.Contains(o.out+o.err, c.want) {
				t.Errorf("got %+v, want code %d and %q", o, c.code, c.want)
			}
			wantAsked := c.finish != nil
			if got := f.asked("POST /v1/upgrade/finish"); got != wantAsked {
				t.Errorf("the leader was asked to finish = %t, want %t", got, wantAsked)
			}
			messages := cohort(t, "", nil, "node", "coordinators", "--addr", url).err
			wantReminder := c.level == previous // an older level is migrated without a command
			if got := strings.Contains(messages, "cohort operator upgrade finish"); got != wantReminder {
				t.Errorf("node coordinators printed %q, want a reminder = %t", messages, wantReminder)
			}
		})
	}
}
