package alert_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/ops/alert"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// acknowledge marks the only open incident as notified and acknowledged.
func (w *world) acknowledge() {
	id := w.s.Read().OpenAlerts(nil)[0].ID
	w.must(wire.CmdPutAlerts, wire.PutAlerts{Told: []wire.DeliveredNotice{{ID: id, Receiver: "chat", At: w.now}}})
	w.must(wire.CmdAckAlert, wire.AckAlert{ID: id, By: "operator"})
}

func (w *world) expectNotices(what string, want int) {
	w.t.Helper()
	w.look()
	w.after(alert.GroupInterval)
	due := alert.Due(alert.DueInput{Open: w.s.Read().OpenAlerts(nil), Rules: w.rules, Receivers: []string{"chat"}, Now: w.now})
	if len(due) != want {
		w.t.Errorf("%s: got the notices %+v, want %d", what, due, want)
	}
}

func TestAcknowledgement_CoversOnlyKnownJobs(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.putSchedule("a")
	w.node("w1")
	w.run(wire.Job{ID: "a-1", Name: "a", Role: wire.Experiment}, stagekind.Noop, wire.CauseFatal, "broken")
	w.look()
	w.acknowledge()
	w.run(wire.Job{ID: "a-2", Name: "a", Schedule: "a"}, stagekind.Noop, wire.CauseFatal, "broken")
	w.expectNotices("the schedule fails after an experiment", 1)
	w.acknowledge()
	w.run(wire.Job{ID: "a-3", Name: "a", Schedule: "a"}, stagekind.Noop, wire.CauseFatal, "broken")
	w.expectNotices("the schedule fails again", 0)
	if text := w.s.Read().OpenAlerts(nil)[0].Text; !strings.HasPrefix(text, "job a-3") {
		t.Errorf("got %q, want the newest failure first", text)
	}
}

func TestAcknowledgement_CoversOnlyKnownNodes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, id := range []string{"w1", "w2", "w3"} {
		w.node(id)
	}
	w.down("w2", "its lease expired")
	w.look()
	w.after(time.Minute)
	w.acknowledge()
	w.seen = nil
	w.expectNotices("a new leader", 0)
	w.down("w3", "its lease expired")
	w.must(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: "w2", Session: "next", Role: wire.RoleWorker}})
	w.expectNotices("another worker takes the place of the first", 1)
}

func TestTokenExpiring_IgnoresTokensThatAreMeantToExpire(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	w := newWorld(t)
	w.node("w1")
	end := w.now + (90 * day).Milliseconds()
	for k, token := range []wire.Token{
		{Role: wire.AccessApp, Created: w.now, Expires: end},
		{Role: wire.AccessApp, Created: w.now},
		{Role: wire.AccessAdmin, Created: w.now, Expires: end, By: "login"},
		{Role: wire.AccessNode, Created: w.now, Expires: end},
		{Role: wire.AccessAdmin, Created: end - day.Milliseconds(), Expires: end},
	} {
		token.ID = fmt.Sprint(k)
		token.Hash = fmt.Sprintf("%064d", k)
		w.must(wire.CmdPutToken, wire.PutToken{Token: token})
	}
	w.after(75 * day)
	w.expect()
	w.after(day)
	w.acknowledge()
	w.after(14 * day)
	w.expect("token-expiring map[] 1")
	w.expectNotices("the expiry", 1)
	w.after(100 * day)
	w.expect("token-expiring map[] 1")
}

func TestDismissal_AcknowledgesIncidentOnceAllJobsAreDismissed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.node("w1")
	fail := func(id, name string) {
		w.run(wire.Job{ID: id, Name: name}, stagekind.Noop, wire.CauseFatal, "broken")
		w.after(time.Second)
	}
	dismiss := func(id string) {
		w.must(wire.CmdMarkJob, wire.MarkJob{Job: id, Dismissed: new(true)})
		w.after(time.Second)
	}
	expect := func(when string, status wire.AlertStatus, run string) {
		t.Helper()
		a := w.s.Read().OpenAlerts(nil)[0]
		if a.Status != status {
			t.Errorf("%s: status = %q, want %q", when, a.Status, status)
		}
		if a.Labels["run"] != run {
			t.Errorf("%s: label run = %q, want %q", when, a.Labels["run"], run)
		}
		if changes := w.look(); changes != 0 {
			t.Errorf("%s: another evaluation changed %d incidents, want 0", when, changes)
		}
	}
	fail("a-1", "a")
	fail("a-2", "a")
	fail("b-1", "b")
	dismiss("a-2")
	expect("one name is dismissed", wire.AlertFiring, "b-1")
	if got := w.s.Read().OpenAlerts(nil)[0].Dismissed; got != 1 {
		t.Errorf("dismissed subjects = %d, want 1 for two runs of one name", got)
	}
	dismiss("b-1")
	expect("both names are dismissed", wire.AlertAcknowledged, "")
	fail("c-1", "c")
	expect("another job has failed", wire.AlertFiring, "c-1")
}

func TestSilence_WithSubjectsCoversOnlyKnownJobs(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.node("w1")
	var silences []*wire.Silence
	noticesAfterFailure := func(id, name string) int {
		w.run(wire.Job{ID: id, Name: name}, stagekind.Noop, wire.CauseFatal, "broken")
		w.look()
		w.after(alert.GroupInterval)
		open := w.s.Read().OpenAlerts(nil)
		return len(alert.Due(alert.DueInput{Open: open, Silences: silences, Rules: w.rules, Receivers: []string{"chat"}, Now: w.now}))
	}
	noticesAfterFailure("a-1", "a")
	noticesAfterFailure("b-1", "b")
	incident := w.s.Read().OpenAlerts(nil)[0]
	silences = []*wire.Silence{{Rule: incident.Rule, Subjects: incident.Subjects, Until: w.now + time.Hour.Milliseconds()}}
	if got := noticesAfterFailure("a-2", "a"); got != 0 {
		t.Errorf("a silenced job failed again: got %d notices, want 0", got)
	}
	if got := noticesAfterFailure("c-1", "c"); got != 1 {
		t.Errorf("another job failed: got %d notices, want 1", got)
	}
}
