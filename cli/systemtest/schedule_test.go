package systemtest

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/crontest"
	"cohort/dataplane/support/poll"
)

// These tests use the real clock, so their schedules fire in an hour that is far away.
var distantHour = crontest.DistantHour()

// dailyAt returns a cron expression for a minute of distantHour.
func dailyAt(minute int) string { return fmt.Sprintf("%d %d * * *", minute, distantHour) }

func scheduled(name, when string) string {
	return fmt.Sprintf("name: %s\nkind: graph\nschedule: %s\nstages: [{name: a, kind: noop}]\n", name, when)
}

// show returns a schedule from the JSON output of "schedule show".
func show(t *testing.T, url, name string) (s wire.ScheduleView) {
	t.Helper()
	o := cohort(t, "", nil, "schedule", "show", name, "-o", "json", "--addr", url)
	if err := json.Unmarshal([]byte(o.out), &s); err != nil {
		t.Fatalf("code %d, %q, %q: %v", o.code, o.out, o.err, err)
	}
	return s
}

func TestSchedule_CanBeCreatedPausedTriggeredAndBackfilled(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	run := func(stdin string, args ...string) outcome {
		t.Helper()
		return cohort(t, stdin, []string{"USER=ann"}, append(args, "--addr", url)...)
	}
	o := run(scheduled("nightly", "{cron: "+dailyAt(2)+", zone: Europe/Berlin, finish_by: 6h}"), "job", "run", "-", "-o", "json")
	o.expect(t, 0, "schedule nightly is stored; next: ")
	j := final(t, o)
	if j.Status != wire.Done || j.Schedule != "nightly" || !strings.HasPrefix(j.ID, "nightly-t2") || j.At == 0 {
		t.Errorf("the first run: %+v", j)
	}
	s := show(t, url, "nightly")
	if s.Next <= time.Now().UnixMilli() || len(s.History) != 1 || s.History[0].Job != j.ID || s.History[0].Status != wire.Done || s.When.Overlap != "skip" {
		t.Errorf("got %+v", s)
	}

	run(scheduled("nightly", dailyAt(4)), "job", "run", "-", "--check-index", "1").expect(t, 5, "schedule nightly has changed")
	run(scheduled("nightly", dailyAt(4)), "job", "run", "-", "-q", "--check-index", fmt.Sprint(s.ModifyIndex)).expect(t, 0, "")
	if again := show(t, url, "nightly"); again.When.Cron != dailyAt(4) || again.Next == s.Next || len(again.History) != 2 || again.CreateIndex != s.CreateIndex {
		t.Errorf("the second file: %+v", again)
	}

	if o := run("", "schedule", "pause", "nightly"); o.out != "nightly paused\n" {
		t.Errorf("got %+v", o)
	}
	run("", "schedule", "pause", "nightly").expect(t, 5, "already paused")
	if o := run("", "schedule", "list"); !strings.Contains(o.out, "nightly  "+dailyAt(4)+"  UTC   paused  ") || !strings.Contains(o.out, "done") {
		t.Errorf("got %s", o.out)
	}
	if o := run("", "schedule", "list", "-q"); o.out != "nightly\n" {
		t.Errorf("got %+v", o)
	}
	run("", "schedule", "trigger", "nightly", "-q").expect(t, 0, "") // a paused schedule can still be triggered manually
	run("", "schedule", "resume", "nightly").expect(t, 0, "")
	if s := show(t, url, "nightly"); s.Paused || s.Next == 0 || len(s.History) != 3 {
		t.Errorf("resumed: %+v", s)
	}

	o = run("", "schedule", "backfill", "nightly", "--from", "2026-01-01", "--to", "2026-01-08", "--parallel", "2")
	o.expect(t, 0, "cohort schedule show --addr "+url+" nightly")
	if o.out != "nightly-b1\n" {
		t.Errorf("got %q", o.out)
	}
	poll.Until(t, "the backfill ends", func() bool { return show(t, url, "nightly").Backfills[0].Status.Final() })
	if b := show(t, url, "nightly").Backfills[0]; b.Status != wire.Done || b.Done != 7 || b.Left != 0 || b.Priority != -50 {
		t.Errorf("the backfill: %+v", b)
	}
	o = run("", "schedule", "show", "nightly")
	for _, part := range []string{
		"nightly  " + dailyAt(4) + "  UTC\n", "catchup last, overlap skip, owner ann\n", "trigger  nightly-t2", "nightly-b1  done",
		"2026-01-01 00:00 UTC to 2026-01-08 00:00 UTC  7     0",
	} {
		if !strings.Contains(o.out, part) {
			t.Errorf("show does not say %q:\n%s", part, o.out)
		}
	}
	if o := run("", "job", "status", fmt.Sprintf("nightly-b1-20260103T%02d04Z", distantHour)); o.code != 0 {
		t.Errorf("got %+v", o)
	}
	run("", "schedule", "delete", "nightly", "--check-index", "1").expect(t, 5, "has changed")
	run("", "schedule", "delete", "nightly").expect(t, 0, "")
	run("", "schedule", "show", "nightly").expect(t, 4, `no schedule "nightly"`)
}

// Overrides from --set apply to a single run. The saved schedule keeps the file's settings.
func TestSchedule_DoesNotStoreSetOverrides(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	run := func(file string, set ...string) outcome {
		t.Helper()
		args := []string{"job", "run", "-", "-o", "json", "--addr", url}
		for _, s := range set {
			args = append(args, "--set", s)
		}
		return cohort(t, file, nil, args...)
	}
	file := scheduled("nightly", dailyAt(2))
	o := run(file, "priority=7")
	o.expect(t, 0, "schedule nightly is stored")
	if j := final(t, o); j.Priority != 7 || j.Status != wire.Done {
		t.Errorf("the run: %+v", j)
	}
	before := show(t, url, "nightly")
	if before.Priority != 0 {
		t.Errorf("stored with the settings of a run: %+v", before)
	}
	o = run(scheduled("nightly", dailyAt(5)), "priority=8")
	o.expect(t, 0, "schedule nightly keeps its settings")
	if j := final(t, o); j.Priority != 8 {
		t.Errorf("the run: %+v", j)
	}
	if after := show(t, url, "nightly"); after.ModifyIndex != before.ModifyIndex || after.Spec != before.Spec {
		t.Errorf("%+v has become %+v", before, after)
	}
	cohort(t, file, nil, "job", "run", "-", "--set", "priority=8", "--check-index", "1", "--addr", url).expect(t, 5, "schedule nightly has changed")
	run(file, "schedule.cron="+dailyAt(6), "priority=9").expect(t, 0, "schedule nightly is stored")
	if s := show(t, url, "nightly"); s.When.Cron != dailyAt(6) || s.Priority != 0 {
		t.Errorf("another time: %+v", s)
	}
	whole := strings.Replace(file, "nightly", "other", 1)
	run(strings.Replace(whole, "name: other\n", "name: other\npriority: 1000\n", 1), "priority=9").expect(t, 1, "invalid without --set")
}

func TestScheduleTrigger_RejectsOrQueuesOverlappingRun(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	run := func(stdin string, args ...string) outcome {
		t.Helper()
		return cohort(t, stdin, nil, append(args, "--addr", url)...)
	}
	idle := func(name, overlap string) string {
		return fmt.Sprintf("name: %s\nkind: graph\nschedule: {cron: %s, overlap: %s}\nstages: [{name: a, kind: idle}]\n", name, dailyAt(0), overlap)
	}
	first := strings.TrimSpace(run(idle("skip", "skip"), "job", "run", "-", "-d", "-q").out)
	run("", "schedule", "trigger", "skip").expect(t, 5, first+" is still running (overlap: skip)")
	run(idle("skip", "skip"), "job", "run", "-").expect(t, 5, "the schedule was saved, but the immediate run could not start: schedule skip: "+first+" is still running")

	first = strings.TrimSpace(run(idle("queue", "queue"), "job", "run", "-", "-d", "-q").out)
	o := run("", "schedule", "trigger", "queue", "-d", "-o", "json")
	var r wire.TriggerReply
	if err := json.Unmarshal([]byte(o.out), &r); err != nil || !r.Waiting {
		t.Errorf("got %+v: %v", o, err)
	}
	if s := show(t, url, "queue"); s.Run != first || s.History[1].State != wire.FiringWaiting {
		t.Errorf("got %+v", s)
	}
	run("", "job", "stop", first).expect(t, 0, "")
	poll.Until(t, "the queued run starts", func() bool { return show(t, url, "queue").Run == r.ID })
}

func TestScheduleCommands_RejectInvalidArguments(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	cohort(t, scheduled("s", fmt.Sprintf("0 %d 1 1 *", distantHour)), nil, "job", "run", "-", "-q", "--addr", url).expect(t, 0, "")
	for _, c := range []struct {
		line string
		code int
		want string
	}{
		{"schedule show none", 4, `no schedule "none"`},
		{"schedule pause none", 4, `no schedule "none"`},
		{"schedule resume s", 5, "schedule s is not paused\n"},
		{"schedule trigger none", 4, `no schedule "none"`},
		{"schedule delete none", 4, "no schedule none"},
		{"schedule backfill s", 2, "needs --from"},
		{"schedule backfill s --from 2026-01-01", 2, "needs --to"},
		{"schedule backfill none --from 2026-01-01 --to 2026-01-02", 4, `no schedule "none"`},
		{"schedule backfill s --from then --to 2026-01-02", 1, `from: "then" is not a time`},
		{"schedule backfill s --from 2026-01-01 --to 2026-01-32", 1, `to: "2026-01-32" is not a time`},
		{"schedule backfill s --from 2026-01-02 --to 2026-01-01", 1, "\"to\" (2026-01-01) must be later than \"from\" (2026-01-02)"},
		{"schedule backfill s --from 2026-01-02 --to 2999-01-01", 1, "is in the future"},
		{"schedule backfill s --from 2026-01-02 --to 2026-01-03", 1, "has no runs"},
		{"schedule backfill s --from 2025-01-01 --to 2026-02-01 --parallel 0", 1, "\"parallel\" is 0, but must be between 1 and 100"},
		{"schedule backfill s --from 2025-01-01 --to 2026-02-01 --priority 101", 1, "priority must be between -100 and 100, got 101"},
		{"schedule backfill s --stop s-b1", 4, `no backfill "s-b1"`},
		{"schedule backfill s --stop s-b1 --from 2026-01-01", 2, "cannot be combined"},
		{"schedule backfill s --from 2026-01-01 --to 2026-01-02 --parallel two", 2, "want a whole number"},
	} {
		o := cohort(t, "", nil, append(strings.Fields(c.line), "--addr", url)...)
		o.expect(t, c.code, c.want)
		o.oneLine(t)
	}
	cohort(t, scheduled("bad", "'0 25 * * *'"), nil, "job", "validate", "-").expect(t, 1, `schedule.cron hour "25" is not valid`)
	plain := "name: g\nkind: graph\nstages: [{name: a, kind: noop}]\n"
	cohort(t, plain, nil, "job", "run", "-", "--check-index", "3", "--addr", url).expect(t, 2, "only to job files with a schedule")
}

func TestBackfill_CanBeStopped(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	idle := "name: s\nkind: graph\nschedule: " + dailyAt(0) + "\nstages: [{name: a, kind: idle}]\n"
	cohort(t, idle, nil, "job", "run", "-", "-d", "-q", "--addr", url).expect(t, 0, "")
	cohort(t, "", nil, "schedule", "backfill", "s", "--from", "2026-01-01", "--to", "2026-02-01", "--priority", "7", "--stop-on-failure", "--addr", url).expect(t, 0, "")
	poll.Until(t, "the backfill starts", func() bool { return show(t, url, "s").Backfills[0].Running == 1 })
	if b := show(t, url, "s").Backfills[0]; b.Priority != 7 || !b.StopOnFailure || b.Total != 31 || b.Left != 30 {
		t.Errorf("got %+v", b)
	}
	o := cohort(t, "", []string{"USER=ann"}, "schedule", "backfill", "s", "--stop", "s-b1", "--addr", url)
	if o.out != "s-b1 stopped\n" {
		t.Errorf("got %+v", o)
	}
	b := show(t, url, "s").Backfills[0]
	if b.Status != wire.Stopped || b.Reason != "stopped by ann" || b.Running != 0 || b.Stopped != 1 {
		t.Errorf("got %+v", b)
	}
}
