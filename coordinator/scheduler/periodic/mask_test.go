package periodic_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/periodic"
	"cohort/coordinator/wire"
)

func TestDue_GivesRunsTheMaskKeyOfTheirSchedule(t *testing.T) {
	const file = `{name: s, kind: features, schedule: "@hourly", source: {kind: lake, lake: {url: /logs}}}`
	for stored, want := range map[string]string{"env:STORED": "env:STORED", "": "env:CLUSTER"} {
		c := leveled(t, noon)
		when := jobfile.ScheduleSpec{Cron: "@hourly"}.Filled()
		s := wire.Schedule{Name: "s", Kind: "features", Spec: file, When: when, Next: noon, MaskKey: stored}
		c.Must(wire.CmdPutSchedule, wire.PutSchedule{Schedule: s})
		b := wire.Backfill{
			Schedule: "s", Kind: s.Kind, Spec: file, Cron: when.Cron, Zone: when.Zone,
			From: noon - hour, To: noon, Next: noon - hour, Total: 1, Parallel: 1,
		}
		c.Must(wire.CmdPutBackfill, wire.PutBackfill{Backfill: b})
		for range 2 { // a run first becomes due, and then starts
			decisions, _ := periodic.Due(c.Store.Read(), c.Now, "env:CLUSTER")
			for _, d := range decisions {
				c.Must(d.Number, d.Body)
			}
		}
		jobs := c.Store.Read().JobsNamed(nil, "s", 0)
		if len(jobs) != 2 {
			t.Fatalf("got %d jobs, want a scheduled run and a backfill's run", len(jobs))
		}
		for _, j := range jobs {
			if spec, err := jobfile.ParseStored(j.ID, j.Spec); err != nil || spec.Mask.Key != want {
				t.Errorf("%s: mask.key = %q, %v; want %q", j.ID, spec.Mask.Key, err, want)
			}
		}
	}
}
