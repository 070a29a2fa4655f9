package alert_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert"
	"cohort/coordinator/wire"
)

func TestOutageIncidents_OpenAndResolve(t *testing.T) {
	t.Parallel()
	type phase struct {
		outage  *alert.Outage
		seconds int
	}
	lost := &alert.Outage{}
	reported := &alert.Outage{Reported: true}
	for name, c := range map[string]struct {
		delay  string
		phases []phase
		want   wire.AlertStatus
	}{
		"elections":           {phases: []phase{{lost, 30}, {nil, 1}, {lost, 30}}},
		"outage":              {phases: []phase{{lost, 31}}, want: wire.AlertFiring},
		"longer delay":        {delay: "2m", phases: []phase{{lost, 120}}},
		"second waits":        {phases: []phase{{&alert.Outage{Rank: 1}, 40}}},
		"first is silent":     {phases: []phase{{&alert.Outage{Rank: 1}, 41}}, want: wire.AlertFiring},
		"another has success": {phases: []phase{{lost, 60}, {reported, 1}}},
		"sender restarts":     {phases: []phase{{reported, 60}, {lost, 29}}},
		"sender is gone":      {phases: []phase{{reported, 60}, {lost, 30}}, want: wire.AlertFiring},
		"brief leader":        {phases: []phase{{lost, 31}, {nil, 5}, {lost, 60}}, want: wire.AlertFiring},
		"recovery":            {phases: []phase{{lost, 31}, {nil, 6}}, want: wire.AlertResolved},
		"expiry":              {phases: []phase{{lost, 31}, {nil, 3606}}},
	} {
		var incidents alert.OutageIncidents
		var now int64
		for _, p := range c.phases {
			for range p.seconds {
				now += second
				incidents.Evaluate([]jobfile.AlertRule{{Name: "r", For: c.delay}}, p.outage, now)
			}
		}
		var got wire.AlertStatus
		for _, a := range incidents.Alerts {
			got += a.Status
		}
		if got != c.want {
			t.Errorf("%s: statuses = %q, want %q", name, got, c.want)
		}
	}
}

func TestOutageRules_FallBackToLostCoordinators(t *testing.T) {
	t.Parallel()
	rules := []jobfile.AlertRule{{When: jobfile.WhenDrift}, {When: jobfile.WhenCoordinatorLost}, {When: jobfile.WhenQuorumLost}}
	for count, want := range map[int][]jobfile.AlertRule{1: {}, 2: rules[1:2], 3: rules[2:]} {
		if d := cmp.Diff(want, alert.OutageRules(rules[:count])); d != "" {
			t.Errorf("%d rules (-want +got):\n%s", count, d)
		}
	}
}
