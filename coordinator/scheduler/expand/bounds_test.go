package expand_test

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/wire"
)

// Relative time bounds, such as "from: run-672h", are applied by the validate stage, also when a model is reproduced.
// The extract stage reads all events, so its settings do not change between runs.
func TestExpand_ResolvesRelativeTimeBoundsInValidateStage(t *testing.T) {
	spec, err := jobfile.ParseSpec("job.yaml", []byte("name: weekly\nkind: pipeline\nsource: {kind: lake, from: run-672h, to: run, lake: {url: /lake}}\nregister: {model: dkt}\n"))
	if err != nil {
		t.Fatal(err)
	}
	const weeks = 4 * 7 * 24 * 3600_000
	run := expand.Run{At: weeks + 5, Level: wire.FeatureLevel}
	made, err := expand.Stages(spec, run)
	if err != nil {
		t.Fatal(err)
	}
	again, err := expand.Reproduce(spec, run, wire.ModelManifest{Model: "dkt"}, "manifest")
	if err != nil {
		t.Fatal(err)
	}
	for _, stages := range [][]wire.Stage{made, again} {
		var extract wire.ExtractSettings
		var validate wire.ValidateSettings
		for name, into := range map[string]any{"extract": &extract, "validate": &validate} {
			k := slices.IndexFunc(stages, func(s wire.Stage) bool { return s.Name == name })
			if err := json.Unmarshal(stages[k].Settings, into); err != nil {
				t.Fatal(err)
			}
		}
		if extract.Source.From != "" || extract.Source.To != "" || validate.From != 5000 || validate.To != (weeks+5)*1000 {
			t.Errorf("extract %+v, validate %+v", extract.Source, validate)
		}
	}
}

// Consecutive windows of calendar days have no gap or overlap across daylight saving changes, even in a backfill.
func TestExpand_DayWindowsStayContiguousAcrossDaylightSaving(t *testing.T) {
	spec, err := jobfile.ParseSpec("job.yaml", []byte("name: weekly\nkind: pipeline\nschedule: {cron: '0 3 * * 1', zone: Europe/Berlin}\n"+
		"source: {kind: lake, from: run-7d, to: run, lake: {url: /lake}}\n"))
	if err != nil {
		t.Fatal(err)
	}
	line, err := spec.Schedule.Line()
	if err != nil {
		t.Fatal(err)
	}
	before, hours := int64(0), map[int64]int{}
	for _, at := range line.Between(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli(), time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli(), 100) {
		stages, err := expand.Stages(spec, expand.Run{At: at, Backfill: true, Level: wire.FeatureLevel})
		if err != nil {
			t.Fatal(err)
		}
		k := slices.IndexFunc(stages, func(s wire.Stage) bool { return s.Name == "validate" })
		var set wire.ValidateSettings
		if err := json.Unmarshal(stages[k].Settings, &set); err != nil {
			t.Fatal(err)
		}
		if before != 0 && set.From != before || set.To != at*1000 {
			t.Errorf("the run for %v reads from %v, the one before read up to %v", time.UnixMilli(at).UTC(), time.UnixMicro(set.From).UTC(), time.UnixMicro(before).UTC())
		}
		before = set.To
		hours[(set.To-set.From)/3600_000_000]++
	}
	if hours[167] != 1 || hours[168] != 50 || hours[169] != 1 {
		t.Errorf("weeks by their hours: %v", hours)
	}
}
