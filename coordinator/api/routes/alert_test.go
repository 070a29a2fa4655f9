package routes_test

import (
	"strings"
	"testing"
	"time"

	"cohort/coordinator/wire"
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

func TestCreateSilence_RefusesAlertThatItCannotSingleOut(t *testing.T) {
	for want, request := range map[string]wire.SilenceRequest{
		"cannot be combined": {Alert: "al-1", Rule: "job-failed"},
		"al-2":               {Alert: "al-2"},
	} {
		b := newBench(t)
		b.putFailures("a-1", "a")
		request.ForMS = time.Hour.Milliseconds()
		request.Reason = "known"
		if _, err := b.api.Silence(t.Context(), request); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error = %v, want a refusal with %q", err, want)
		}
	}
}
