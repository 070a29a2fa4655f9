package routes_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

const nightly = `name: nightly
kind: graph
schedule: {cron: "0 3 * * *", zone: Europe/Berlin}
stages: [{name: a, kind: noop}]
`

func TestPlanBackfill_ReportsRunsWithoutStartingThem(t *testing.T) {
	b := newBench(t)
	ctx := t.Context()
	if _, err := b.api.PutSchedule(ctx, wire.ScheduleRequest{Spec: nightly}); err != nil {
		t.Fatal(err)
	}
	// Daylight saving time begins on 2026-03-29, so that day's run is 23 hours after the previous run.
	q := wire.BackfillRequest{From: "2026-03-28", To: "2026-03-31", Parallel: 2}
	got, err := b.api.PlanBackfill(ctx, "nightly", q)
	if err != nil {
		t.Fatal(err)
	}
	ms := func(text string) int64 {
		at, err := time.Parse(time.RFC3339, text)
		if err != nil {
			t.Fatal(err)
		}
		return at.UnixMilli()
	}
	want := wire.BackfillPlan{
		From: ms("2026-03-28T00:00:00+01:00"), To: ms("2026-03-31T00:00:00+02:00"), Total: 3,
		First: ms("2026-03-28T03:00:00+01:00"), Last: ms("2026-03-30T03:00:00+02:00"), Parallel: 2, Priority: -50,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if s, err := b.api.Schedule(ctx, "nightly"); err != nil || len(s.Backfills) > 0 {
		t.Errorf("a plan started %+v, %v", s.Backfills, err)
	}
	q.To = q.From
	if _, err := b.api.PlanBackfill(ctx, "nightly", q); code(err) != wire.CodeInvalid {
		t.Errorf("an empty range: %v", err)
	}
	q.To = "2026-03-28T01:00:00+01:00"
	_, err = b.api.PlanBackfill(ctx, "nightly", q)
	if err == nil || !strings.Contains(err.Error(), "before "+q.To) {
		t.Errorf("a range without runs: error = %v, want it to say that the end is exclusive", err)
	}
}

func TestSchedule_ReportsNextRunTimes(t *testing.T) {
	b := newBench(t)
	ctx := t.Context()
	if _, err := b.api.PutSchedule(ctx, wire.ScheduleRequest{Spec: nightly}); err != nil {
		t.Fatal(err)
	}
	s, err := b.api.Schedule(ctx, "nightly")
	if err != nil || len(s.Upcoming) != 5 || s.Upcoming[0] != s.Next {
		t.Fatalf("next %d, then %v; %v", s.Next, s.Upcoming, err)
	}
	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	for k, ms := range s.Upcoming {
		if at := time.UnixMilli(ms).In(zone); at.Hour() != 3 || k > 0 && at.YearDay() == time.UnixMilli(s.Upcoming[k-1]).In(zone).YearDay() {
			t.Errorf("firing %d is at %s", k, at)
		}
	}
	if _, err := b.api.PauseSchedule(ctx, "nightly", wire.CheckRequest{}); err != nil {
		t.Fatal(err)
	}
	if s, err = b.api.Schedule(ctx, "nightly"); err != nil || len(s.Upcoming) != 0 {
		t.Errorf("it is paused, and fires at %v; %v", s.Upcoming, err)
	}
}

func TestBackfill_IsRejectedIfItsRunsCannotStart(t *testing.T) {
	b := newBench(t)
	const spec = "name: scores\nkind: score\nschedule: 0 3 * * *\nsource: {kind: attempts}\nscore: {model: m, to: s3://bucket/now.csv}\n"
	b.must(wire.CmdPutSchedule, wire.PutSchedule{Schedule: wire.Schedule{
		Name: "scores", Kind: "score", Spec: spec, When: jobfile.ScheduleSpec{Cron: "0 3 * * *", Zone: "UTC"},
	}})
	_, err := b.api.PlanBackfill(t.Context(), "scores", wire.BackfillRequest{From: "2024-03-01", To: "2024-03-03", Parallel: 1})
	if code(err) != wire.CodeInvalid || !strings.Contains(err.Error(), "score.to") {
		t.Errorf("got %v, want an error that names score.to", err)
	}
}

func TestPlanBackfill_EndsNowIfToIsEmpty(t *testing.T) {
	b := newBench(t)
	if _, err := b.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: nightly}); err != nil {
		t.Fatal(err)
	}
	before := time.Now().Truncate(time.Second)
	q := wire.BackfillRequest{From: before.AddDate(0, 0, -3).Format(time.DateOnly), Parallel: 1}
	plan, err := b.api.PlanBackfill(t.Context(), "nightly", q)
	if err != nil {
		t.Fatal(err)
	}
	if end := time.UnixMilli(plan.To); end.Before(before) || end.After(time.Now()) {
		t.Errorf("the range ends at %v, want the time of the request, %v", end, before)
	}
}
