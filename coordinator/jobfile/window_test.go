package jobfile_test

import (
	"strings"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
)

func TestWindow_ParsesDurationsAndCalendarDays(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]jobfile.Window{
		"run-7d": {Days: 7}, "7d": {Days: 7}, "run-168h": {Span: 168 * time.Hour}, "run-90m": {Span: 90 * time.Minute},
		"run-7.5d": {Span: 180 * time.Hour}, "run-1d12h": {Span: 36 * time.Hour}, "run-+7d": {Span: 168 * time.Hour},
		"run-0d": {}, "0d": {}, "run--7d": {}, "run-36526d": {}, "run-d": {}, "run-99999999999d": {}, "run-1w": {}, "run-0h": {}, "run-": {},
	} {
		if w, ok := jobfile.ParseWindow(text); w != want || !ok {
			t.Errorf("%q is %+v, %t, want %+v", text, w, ok, want)
		}
		file := "name: a\nkind: pipeline\nsource: {kind: lake, from: '" + text + "', lake: {url: /x}}\n"
		_, err := jobfile.ParseSpec("a.yaml", []byte(file))
		if valid := want != (jobfile.Window{}); (err == nil) != valid || !valid && !strings.Contains(err.Error(), `source.from "`+text+`" is not a time relative to the run`) {
			t.Errorf("%q: %v", text, err)
		}
	}
	for _, text := range []string{"", "run", "2026-01-02", "168h", "yesterday", "d"} {
		if w, ok := jobfile.ParseWindow(text); ok {
			t.Errorf("%q is a window: %+v", text, w)
		}
	}
	if span, ok := jobfile.BeforeRun("run-2d"); span != 48*time.Hour || !ok {
		t.Errorf("%v, %t", span, ok)
	}
}

func TestWarnings_ReportScheduleProblems(t *testing.T) {
	t.Parallel()
	const lake = "source: {kind: lake, from: %, lake: {url: /x}}\n"
	for name, c := range map[string]struct {
		schedule, events string
		want             string // a substring of the only warning; empty if no warning is expected
	}{
		"a week of hours":      {"{cron: '0 3 * * 1', zone: Europe/Berlin}", strings.Replace(lake, "%", "run-168h", 1), "source.from: run-168h misses answers when the clock in Europe/Berlin is set back; use run-7d"},
		"half a day":           {"{cron: '0 0,12 * * *', zone: Europe/Berlin}", strings.Replace(lake, "%", "run-12h", 1), "use run-1d"},
		"a week by the clock":  {"{cron: '0 3 * * 1', zone: Europe/Berlin}", strings.Replace(lake, "%", "run-7d", 1), ""},
		"an even clock":        {"{cron: '0 3 * * 1'}", strings.Replace(lake, "%", "run-168h", 1), ""},
		"weeks that overlap":   {"{cron: '0 3 * * 1', zone: Europe/Berlin}", strings.Replace(lake, "%", "run-672h", 1), ""},
		"a directory":          {"{cron: '0 3 * * 1'}", "data: {events: answers/}\n", "data.events: answers/ is uploaded only once, so scheduled runs never see later changes"},
		"a file that is there": {"{cron: '0 3 * * 1'}", "data: {events: 'sha256:" + strings.Repeat("ab", 32) + "'}\n", ""},
		"no schedule":          {"", "data: {events: answers/}\n", ""},
	} {
		file := "name: a\nkind: pipeline\n" + c.events
		if c.schedule != "" {
			file += "schedule: " + c.schedule + "\n"
		}
		spec, err := jobfile.ParseSpec("a.yaml", []byte(file))
		if err != nil {
			t.Fatal(name, err)
		}
		got := strings.Join(spec.Warnings(time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)), "\n")
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) || strings.Contains(got, "\n") {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// A job that is derived from a scheduled run has no schedule of its own, but must read the same events.
func TestWindow_IsPinnedForJobDerivedFromScheduledRun(t *testing.T) {
	t.Parallel()
	spec, err := jobfile.ParseSpec("a.yaml", []byte("name: a\nkind: pipeline\nschedule: {cron: '0 3 * * 1', zone: Europe/Berlin}\nsource: {kind: lake, from: run-7d, lake: {url: /x}}\n"))
	if err != nil {
		t.Fatal(err)
	}
	run := time.Date(2026, 10, 26, 2, 0, 0, 0, time.UTC).UnixMilli()
	want, _ := spec.WindowStart(run)
	spec.FixWindow(run)
	spec.Schedule = jobfile.ScheduleSpec{}
	if got, moves := spec.WindowStart(run); got != want || !moves || spec.Source.From != "run-169h0m0s" {
		t.Errorf("%s begins at %d, want %d", spec.Source.From, got, want)
	}
	spec.Source.From = "2026-01-02"
	if spec.FixWindow(run); spec.Source.From != "2026-01-02" {
		t.Errorf("a time has become %s", spec.Source.From)
	}
}
