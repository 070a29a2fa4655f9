package routes_test

import (
	"strings"
	"testing"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// putFailures stores an alert about failed jobs.
func (b *bench) putFailures(run string, subjects ...string) {
	b.t.Helper()
	b.must(wire.CmdPutAlerts, wire.PutAlerts{Alerts: []wire.Alert{{
		ID: "al-1", Rule: "job-failed", Status: wire.AlertFiring, Since: 1, Labels: map[string]string{"run": run}, Subjects: subjects,
	}}})
}

func TestCreateSilence_OfAlertCoversOnlyItsSubjects(t *testing.T) {
	b := newBench(t)
	b.putFailures("a-1", "a", "b")
	request := wire.SilenceRequest{Alert: "al-1", ForMS: time.Hour.Milliseconds(), Reason: "known"}
	if _, err := b.api.Silence(t.Context(), request); err != nil {
		t.Fatal(err)
	}
	for subjects, want := range map[string]bool{"a b": true, "b": true, "a b c": false, "c": false, "": false} {
		b.putFailures("a-2", strings.Fields(subjects)...)
		alert, err := b.api.Alert(t.Context(), "al-1")
		if err != nil {
			t.Fatal(err)
		}
		if got := alert.Silence != ""; got != want {
			t.Errorf("with the subjects %q, silenced = %t, want %t", subjects, got, want)
		}
	}
}

func TestCreateSilence_UsesTheAlertsLabelsDuringAnUpgrade(t *testing.T) {
	b := newStartingBench(t)
	b.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.AlertSubjects - 1})
	b.putFailures("a-1", "a")
	request := wire.SilenceRequest{Alert: "al-1", ForMS: time.Hour.Milliseconds(), Reason: "known"}
	if _, err := b.api.Silence(t.Context(), request); err != nil {
		t.Fatal(err)
	}
	for run, want := range map[string]bool{"a-1": true, "b-1": false} {
		b.putFailures(run, run[:1])
		alert, err := b.api.Alert(t.Context(), "al-1")
		if err != nil || (alert.Silence != "") != want {
			t.Errorf("run %s: got the silence %q and the error %v, want silenced = %t", run, alert.Silence, err, want)
		}
	}
}

func TestCreateSilence_RefusesAlertThatItCannotSingleOut(t *testing.T) {
	for want, test := range map[string]struct {
		level   int
		request wire.SilenceRequest
	}{
		"upgrade is finished": {level: featurelevel.AlertSubjects - 1, request: wire.SilenceRequest{Alert: "al-1"}},
		"cannot be combined":  {level: featurelevel.AlertSubjects, request: wire.SilenceRequest{Alert: "al-1", Rule: "job-failed"}},
		"al-2":                {level: featurelevel.AlertSubjects, request: wire.SilenceRequest{Alert: "al-2"}},
	} {
		b := newStartingBench(t)
		b.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: test.level})
		unlabelled := wire.Alert{ID: "al-1", Rule: "job-failed", Status: wire.AlertFiring, Since: 1}
		b.must(wire.CmdPutAlerts, wire.PutAlerts{Alerts: []wire.Alert{unlabelled}})
		test.request.ForMS = time.Hour.Milliseconds()
		test.request.Reason = "known"
		if _, err := b.api.Silence(t.Context(), test.request); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error = %v, want a refusal with %q", err, want)
		}
	}
}
