package quality_test

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/quality"
	"cohort/dataplane/settings"
	"cohort/dataplane/support/tiertest"
)

// timeRange returns the last midnight before a log's answers, and the time of its last answer.
func timeRange(all []history) (from, to time.Time) {
	var times []int64
	for _, h := range all {
		times = append(times, h[0].Time, h[len(h)-1].Time)
	}
	return time.UnixMicro(slices.Min(times)).UTC().Truncate(24 * time.Hour), time.UnixMicro(slices.Max(times))
}

func algebra(t *testing.T) []history {
	all, _ := readReal(t, "algebra2005_events.csv.gz", settings.Columns{
		Student: "user_id", Item: "problem_id", Skill: "skill_id", Correct: settings.Correct{Column: "correct"}, Time: "time", ID: "row",
	})
	return all
}

// Real logs are replayed by their dates. No run may stop, and most runs must stop if their new answers are corrupted.
func TestDrift_ReplaysRealLogs(t *testing.T) {
	if testing.Short() {
		t.Skip("replays a school year")
	}
	year := algebra(t)
	term, _ := mofacts(t)
	for name, c := range map[string]struct {
		log               []history
		step, window      int     // in days
		inverted, renamed float64 // minimum fractions of the corrupted runs that stop
	}{
		"algebra nightly":        {year, 1, everything, 0.75, 0.9},
		"algebra nightly window": {year, 1, 28, 0.6, 0.75},
		"algebra weekly":         {year, 7, everything, 0.9, 0.9},
		"algebra weekly window":  {year, 7, 28, 0.9, 0.9},
		"mofacts nightly":        {term, 1, everything, 0.75, 0}, // its skill IDs differ between students
	} {
		t.Run(name, func(t *testing.T) {
			if c.step == 1 {
				tiertest.SkipRepetition(t, "the weekly replay")
			}
			if c.window == everything && os.Getenv("COHORT_DRAWS") == "" {
				t.Skip("rereads the whole log for each run: make soak includes it")
			}
			var runs, corrupted int
			stopped := map[string]int{}
			from, to := timeRange(c.log)
			for last := from.AddDate(0, 0, c.step); last.Before(to); last = last.AddDate(0, 0, c.step) {
				at := last.AddDate(0, 0, c.step)
				students := len(export(c.log, at, c.step))
				if students == 0 {
					continue
				}
				runs++
				accepted := export(c.log, last, c.window)
				now := export(c.log, at, c.window)
				if r := compare(t, accepted, now, at); !r.OK {
					t.Errorf("%s: %s", at, r.Failure)
				}
				if students < 10 {
					continue
				}
				corrupted++
				for kind, change := range map[string]func(*dataplane.Event){"inverted": invert, "renamed": renameSkill} {
					if !compare(t, accepted, corrupt(now, last, at, change), at).OK {
						stopped[kind]++
					}
				}
			}
			t.Logf("%d runs; of %d corrupted runs with at least 10 students, these stopped: %v", runs, corrupted, stopped)
			if n := float64(corrupted); float64(stopped["inverted"]) < c.inverted*n || float64(stopped["renamed"]) < c.renamed*n {
				t.Errorf("want fractions of at least %g (inverted) and %g (renamed)", c.inverted, c.renamed)
			}
		})
	}
}

// Real logs are replayed as full exports, also in forms that make retries look like copies.
func TestDrift_FindsNoCutsOrCopiesInRealLogs(t *testing.T) {
	if os.Getenv("COHORT_DRAWS") == "" {
		t.Skip("rereads the whole log for each run: make soak includes it")
	}
	term, _ := mofacts(t)
	for name, log := range map[string][]history{"algebra": algebra(t), "mofacts": term} {
		for form, c := range map[string]struct {
			log    []history
			events int // for each answer
		}{
			"times":                {log, 1},
			"dates":                {withDatesOnly(log), 1},
			"dates and two skills": {withTwoSkills(withDatesOnly(log)), 2},
		} {
			for _, step := range []time.Duration{24 * time.Hour, time.Hour} {
				t.Run(name+", "+form+", every "+step.String(), func(t *testing.T) {
					var accepted []history
					var runs, otherStops int
					from, to := timeRange(log)
					for at := from.Add(step); at.Add(-step).Before(to); at = at.Add(step) {
						now := prefixes(c.log, until(log, at), c.events)
						if countEvents(now) == countEvents(accepted) {
							continue
						}
						in := against(accepted, at)
						in.Export = quality.ExportSize{Before: countEvents(accepted) / int64(c.events), Now: countEvents(now) / int64(c.events)}
						r, _ := checkAgainst(t, in, now)
						for _, s := range r.Drift.Statistics {
							if strings.Contains(s.Name, "full export") || strings.Contains(s.Name, "copy") {
								t.Errorf("%s: got the finding %q, want none", at, s.Name)
							}
						}
						if !r.OK {
							otherStops++
						}
						accepted = now
						runs++
					}
					t.Logf("%d runs, of which other tests stopped %d", runs, otherStops)
				})
			}
		}
	}
}
