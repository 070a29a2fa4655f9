package jobfile_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"

	"cohort/coordinator/jobfile"
)

func TestAlertsSpec_DefaultRulesNeedNoReceiver(t *testing.T) {
	watched := map[string]bool{}
	for _, r := range (jobfile.AlertsSpec{}).Filled().Rules {
		watched[r.When] = true
	}
	for _, when := range jobfile.AlertConditions() {
		if !watched[when] {
			t.Errorf("an empty section has no rule for %s", when)
		}
	}
}

func TestParseAlerts_CustomRulesNeedNoReceiver(t *testing.T) {
	got, err := jobfile.ParseAlerts("alerts.yaml", []byte("alerts: {keep_defaults: false, rules: [{name: r, when: drift}]}"))
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff([]jobfile.AlertRule{{Name: "r", When: jobfile.WhenDrift}}, got.Filled().Rules); d != "" {
		t.Errorf("rules (-want +got):\n%s", d)
	}
}

func TestKeepDefaults_ReplacesOnlyWatchedConditions(t *testing.T) {
	t.Parallel()
	spec, err := jobfile.ParseAlerts("alerts", []byte("alerts: {rules: [{name: own, when: job-failed}]}"))
	if err != nil {
		t.Fatal(err)
	}
	want := jobfile.DefaultAlertRules()
	want[0].Name = "own"
	if d := cmp.Diff(want, spec.Filled().Rules); d != "" {
		t.Errorf("rules (-want +got):\n%s", d)
	}
}

func TestKeepDefaults_RenamesDefaultRuleWhoseNameIsTaken(t *testing.T) {
	t.Parallel()
	own := jobfile.AlertRule{Name: "job-failed", When: jobfile.WhenDrift}
	spec := jobfile.AlertsSpec{KeepDefaults: true, Rules: []jobfile.AlertRule{own}}
	if got := spec.Filled().Rules[1]; got.Name != "default-job-failed" || got.When != jobfile.WhenJobFailed {
		t.Errorf("got %+v, want the default rule of job-failed under another name", got)
	}
}

func TestKeepDefaults_SurvivesMarshalling(t *testing.T) {
	t.Parallel()
	for _, want := range []bool{false, true} {
		spec := jobfile.AlertsSpec{KeepDefaults: want, Rules: []jobfile.AlertRule{{Name: "own", When: jobfile.WhenDrift}}}
		text, err := yaml.Marshal(map[string]jobfile.AlertsSpec{"alerts": spec})
		if err != nil {
			t.Fatal(err)
		}
		got, err := jobfile.ParseAlerts("alerts", text)
		if err != nil {
			t.Fatal(err)
		}
		if got.KeepDefaults != want {
			t.Errorf("KeepDefaults = %t, want %t, from:\n%s", got.KeepDefaults, want, text)
		}
	}
}
