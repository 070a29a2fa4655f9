package watch

import (
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestCheckSettings_RequiresFeatureLevelForNewCondition(t *testing.T) {
	t.Parallel()
	const (
		newRule      = "alerts: {rules: [{name: a, when: file-corrupt}]}"
		defaultRules = "alerts: {receivers: [{name: a, kind: webhook, url: 'http://example.test'}]}"
	)
	for _, c := range []struct {
		text     string
		level    int
		accepted bool
	}{
		{newRule, wire.LevelFileAlerts - 1, false},
		{newRule, wire.LevelFileAlerts, true},
		{"alerts: {rules: [{name: a, when: quorum-lost}]}", featurelevel.RenamedPipelines - 1, false},
		{"alerts: {rules: [{name: a, when: link-broken}]}", featurelevel.UnreachablePeers - 1, false},
		{"alerts: {rules: [{name: a, when: worker-suspended}]}", wire.LevelWorkerHealth - 1, false},
		{"alerts: {rules: [{name: a, when: erasure-overdue}]}", featurelevel.SafeRetraining - 1, false},
		{"alerts: {rules: [{name: a, when: erasure-overdue}]}", featurelevel.SafeRetraining, true},
		{"alerts: {rules: [{name: a, when: schedule-skipped}]}", featurelevel.SkipAlerts - 1, false},
		{"alerts: {rules: [{name: a, when: drift, for: 2d, again: 7d}]}", featurelevel.DayDurations, true},
		{"alerts: {rules: [{name: a, when: drift, for: 48h}]}", featurelevel.DayDurations - 1, true},
		{"alerts: {rules: [{name: a, when: drift, for: 2d}]}", featurelevel.DayDurations - 1, false},
		{"alerts: {rules: [{name: a, when: drift, again: 7d}]}", featurelevel.DayDurations - 1, false},
		{"alerts: {receivers: [{name: a, kind: webhook, url: 'env:URL', timeout: 1d}]}", featurelevel.DayDurations - 1, false},
		{"alerts: {rules: [{name: a, when: drift}]} # without keep_defaults", featurelevel.AlertEvents - 1, true},
		{"alerts: {keep_defaults: false, rules: [{name: a, when: drift}]}", featurelevel.AlertEvents - 1, false},
		{"alerts: {keep_defaults: false, rules: [{name: a, when: drift}]}", featurelevel.AlertEvents, true},
		{defaultRules, wire.LevelFileAlerts - 1, true},
	} {
		if err := checkSettings(c.text, c.level); (err == nil) != c.accepted {
			t.Errorf("%s at level %d: got %v, want accepted = %t", c.text, c.level, err, c.accepted)
		}
	}
}
