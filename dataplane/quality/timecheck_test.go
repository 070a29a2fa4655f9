package quality_test

import (
	"strings"
	"testing"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/quality"
)

// Imports use a TimeCheck and pipelines use a Check. Both must reject the same times.
func TestTimeCheck_RejectsSameTimesAsCheck(t *testing.T) {
	for name, wrong := range map[string]int{"some": 90, "most": 900} {
		events := log(1000)
		for k := range wrong {
			at := []time.Time{time.UnixMicro(190_000_000), time.Date(1980, 1, 1, 0, 5, 0, 0, time.UTC), noon.AddDate(38, 0, 0), noon.Add(2 * time.Hour)}[k%4]
			events[10*(k%100)+k/100].Time = at.UnixMicro() + int64(k)
		}
		check, err := quality.NewTimeCheck(noon.UnixMilli())
		if err != nil {
			t.Fatal(err)
		}
		for k := range events {
			check.Add(events[k].Time)
		}
		sorted := sortedByStudent(events)
		c := checkEvents(t, input(1000), sorted)
		f := newFilter(t, input(1000), c)
		left := 0
		for _, e := range sorted {
			reason := check.Wrong(e.Time)
			kept, why := f.Separate([]dataplane.Event{e})
			keep := len(kept) == 1
			if keep != (reason == "") {
				t.Fatalf("%s: %s is kept by a pipeline: %t (%v), but an import says %q", name, time.UnixMicro(e.Time).UTC(), keep, why, reason)
			}
			if reason != "" {
				left++
			}
		}
		if want := map[string]int{"some": wrong, "most": 0}[name]; left != want || check.HasWrong() != (want > 0) {
			t.Errorf("%s: %d events are left out, want %d", name, left, want)
		}
		if warning := check.Warning(); strings.Contains(warning, "only give an order") != (name == "most") {
			t.Errorf("%s: %q", name, warning)
		}
	}
}

// sortedByStudent sorts each student's events by time, as a Check requires.
func sortedByStudent(events []dataplane.Event) []dataplane.Event {
	all := append([]dataplane.Event(nil), events...)
	for k := 0; k < len(all); k += 10 { // the log helper gives each student ten consecutive events
		of := all[k : k+10]
		for i := range of {
			for j := i; j > 0 && of[j].Time < of[j-1].Time; j-- {
				of[j], of[j-1] = of[j-1], of[j]
			}
		}
	}
	return all
}
