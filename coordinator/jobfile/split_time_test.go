package jobfile_test

import (
	"strings"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
)

const timeSplitJob = "name: j\ndata: {events: events.csv}\nsplit: "

func TestTimeSplit_RoundTripsThroughText(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]jobfile.SplitSpec{
		"{by: time, test: 7d}":                          {By: "time", TestDuration: "7d", Valid: 0.05, Seed: 1},
		"{by: time, test: 36h, valid: 0.1}":             {By: "time", TestDuration: "36h", Valid: 0.1, Seed: 1},
		"{by: time, test: 0.9, valid: 0.2}":             {By: "time", Test: 0.9, Valid: 0.2, Seed: 1},
		"{by: time, test: 2026-05-01}":                  {By: "time", TestFrom: "2026-05-01", Valid: 0.05, Seed: 1},
		"{by: time, test: '2026-05-01T08:00:00+02:00'}": {By: "time", TestFrom: "2026-05-01T08:00:00+02:00", Valid: 0.05, Seed: 1},
		"{by: time}":    {By: "time", Test: 0.2, Valid: 0.05, Seed: 1},
		"{by: student}": {Test: 0.2, Valid: 0.2, Seed: 1},
	} {
		spec := parse(t, timeSplitJob+text)
		written, err := spec.Text()
		if err != nil {
			t.Fatal(err)
		}
		if again := parse(t, written); spec.Split != want || again.Split != want {
			t.Errorf("%s: got %+v, and %+v after Text; want %+v", text, spec.Split, again.Split, want)
		}
	}
	if got := parse(t, timeSplitJob+"{test: 0.1}", "split.by=time", "split.test=2d").Split; got.TestSpan().Hours() != 48 {
		t.Errorf("overrides: got %+v, want a span of 48 hours", got)
	}
}

func TestTimeSplit_RejectsInvalidKeys(t *testing.T) {
	t.Parallel()
	for text, key := range map[string]string{
		"{by: date}": "split.by", "{test: 7d}": "split.test", "{by: time, test: 7}": "split.test", "{by: time, test: 0d}": "split.test",
		"{by: time, test: -3h}": "split.test", "{by: time, test: week}": "split.test", `{by: time, test: ""}`: "split.test",
		"{test: 2026-05-01}": "split.by: time", "{by: time, test: 2026-02-30}": "split.test", "{by: time, test: 1970-01-01}": "split.test",
		"{by: time, valid: 0}": "split.valid", "{by: time, file: folds.csv}": "split.file",
	} {
		if _, err := jobfile.ParseSpec("job", []byte(timeSplitJob+text)); err == nil || !strings.Contains(err.Error(), key) {
			t.Errorf("%s: got %v, want an error about %s", text, err, key)
		}
	}
}

func TestSplitSpec_DurationAddsNoWarningsToAGeneratedFile(t *testing.T) {
	t.Parallel()
	text := "name: s\nkind: pipeline\ndata: {events: e.csv}\nsplit: {by: time, test: 7d}\n"
	for range 2 {
		spec, err := jobfile.ParseSpec("job.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if got := spec.Warnings(time.Time{}); len(got) > 0 {
			t.Errorf("got the warnings %q for\n%s", got, text)
		}
		if text, err = spec.Text(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestTimeSplit_WarnsOfFixedCutoffInScheduledJob(t *testing.T) {
	t.Parallel()
	const weekly = "\nkind: pipeline\nschedule: 0 6 * * 1"
	for text, want := range map[string]bool{
		"{by: time, test: 2026-05-01}" + weekly: true, "{by: time, test: 2026-05-01}": false, "{by: time, test: 7d}" + weekly: false,
	} {
		got := strings.Join(jobfile.Warnings([]byte(timeSplitJob+text), time.Unix(0, 0), "model.kind=rekt"), "\n")
		if strings.Contains(got, "split.test") != want {
			t.Errorf("%s: got the warnings %q, want a warning about split.test: %v", text, got, want)
		}
	}
}
