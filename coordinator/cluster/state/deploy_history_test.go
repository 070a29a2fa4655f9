package state_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestHistory_RecordsTrafficMovesThatChangeNoStage(t *testing.T) {
	step := func(l *log, routes []wire.Route) {
		l.actor = "leader"
		l.must(wire.CmdMoveTraffic, wire.MoveTraffic{Model: rasch, Routes: routes, Auto: true})
	}
	for name, c := range map[string]struct {
		act  func(l *log)
		want []string
	}{
		"manual split and its rollback": {
			act: func(l *log) {
				l.route(split(1, 60, 2))
				l.rollBack(false)
			},
			want: []string{"test: 40 % @2", "test: 0 % @2"},
		},
		"rollback before any traffic": {act: func(l *log) { l.rollBack(false) }, want: []string{"test: 0 % @2"}},
		"stop before any traffic": {
			act: func(l *log) {
				l.must(wire.CmdStopDeployment, wire.StopDeployment{Model: rasch, Version: 2, ByUser: true})
			},
			want: []string{"test: 0 % @2"},
		},
		"timed steps": {
			act: func(l *log) {
				step(l, split(1, 90, 2))
				step(l, all(2))
			},
		},
		"automatic rollback of a canary": {
			act: func(l *log) {
				step(l, split(1, 90, 2))
				l.rollBack(true)
			},
			want: []string{"leader: 0 % @2"},
		},
		"rollout of the production version": {
			act: func(l *log) {
				l.must(wire.CmdPromote, to(2, wire.Production))
				step(l, all(2))
			},
			want: []string{"test: 100 % @2"},
		},
	} {
		for level, want := range map[int][]string{featurelevel.TrafficChanges: c.want, featurelevel.TrafficChanges - 1: nil} {
			t.Run(fmt.Sprint(name, " at level ", level), func(t *testing.T) {
				l := testedManually(t, level, asIs)
				c.act(l)
				if diff := cmp.Diff(want, l.trafficChanges()); diff != "" {
					t.Errorf("history entries (-want +got):\n%s", diff)
				}
			})
		}
	}
}

func TestHistory_RecordsStartsStopsAndWithdrawals(t *testing.T) {
	step := func(l *log, percent int) {
		l.actor = "leader"
		l.must(wire.CmdMoveTraffic, wire.MoveTraffic{Model: rasch, Routes: split(1, 100-percent, 2), Auto: true})
	}
	for name, c := range map[string]struct {
		act  func(l *log)
		want []string
	}{
		"a canary's first step": {
			act: func(l *log) {
				step(l, 10)
				step(l, 50)
			},
			want: []string{"test: 10 % @2"},
		},
		"a stop": {
			act:  func(l *log) { l.must(wire.CmdStopDeployment, wire.StopDeployment{Model: rasch, ByUser: true}) },
			want: []string{"test: 0 % @1"},
		},
		"a rollback behind production": {
			act: func(l *log) {
				l.route(all(2))
				l.must(wire.CmdPromote, to(l.version("j3", "w3", asIs), wire.Production))
				l.rollBack(false)
			},
			want: []string{"test: 0 % @2"},
		},
	} {
		for level, want := range map[int][]string{featurelevel.WholeTrafficHistory: c.want, featurelevel.WholeTrafficHistory - 1: nil} {
			t.Run(fmt.Sprint(name, " at level ", level), func(t *testing.T) {
				l := testedManually(t, level, asIs)
				c.act(l)
				if diff := cmp.Diff(want, l.trafficChanges()); diff != "" {
					t.Errorf("history entries (-want +got):\n%s", diff)
				}
			})
		}
	}
}

func (l *log) trafficChanges() (entries []string) {
	for _, c := range l.s.Read().History(nil, rasch) {
		if c.What == wire.ChangeTraffic {
			entries = append(entries, fmt.Sprintf("%s: %d %% @%d", c.Actor, *c.Percent, c.Version))
		}
	}
	return entries
}
