package quality_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/quality"
	"cohort/dkt/simulate"
)

// school simulates learners over the given number of weeks from start. Each learner begins on a random day, and then
// answers in sessions of ten, two to three days apart.
func school(t testing.TB, c simulate.Config, weeks int) []history {
	all := population(t, c)
	r := rand.New(rand.NewPCG(uint64(c.Seed), 11))
	begin := start
	for _, h := range all {
		at := begin.Add(time.Duration(r.Int64N(int64(weeks) * 7 * 24 * int64(time.Hour))))
		for k := range h {
			if k%10 == 0 && k > 0 {
				at = at.Add(time.Duration(48+r.IntN(24)) * time.Hour)
			}
			at = at.Add(time.Minute)
			h[k].Time = at.UnixMicro()
		}
	}
	return all
}

var start = time.Date(2024, 1, 1, 3, 0, 0, 0, time.UTC)

// until returns the log as it was at the given time.
func until(all []history, at time.Time) (out []history) {
	for _, h := range all {
		n, _ := slices.BinarySearchFunc(h, at.UnixMicro(), func(e dataplane.Event, t int64) int {
			if e.Time < t {
				return -1
			}
			return 1
		})
		if n > 0 {
			out = append(out, h[:n])
		}
	}
	return out
}

// weekly checks the answers before at. accepted is the profile of an earlier run on the same log, or nil.
func weekly(t testing.TB, all []history, at time.Time, accepted *quality.Profile) (*quality.Report, *quality.Profile) {
	if accepted == nil {
		return check(t, quality.Input{At: at.UnixMilli(), Spec: driftOnly}, until(all, at))
	}
	in := against(until(all, time.UnixMilli(accepted.At)), at)
	in.Reference = accepted
	return checkAgainst(t, in, until(all, at))
}

// compareUntil compares the profile of the answers before at with an accepted profile. A report shows only some of these statistics.
func compareUntil(t testing.TB, all []history, at time.Time, accepted *quality.Profile) *quality.Drift {
	_, p := weekly(t, all, at, nil)
	return quality.Compare(accepted, p)
}

// A log that grows every week, with no change in the students' behaviour, raises an alarm in at most 1 of 100 weeks.
// Note that each week's dataset contains the previous one.
func TestDrift_FalseAlarmRateOnGrowingLogIsAtMostOnePercent(t *testing.T) {
	n, weeks := 0, 0
	for world := range uint32(drawn(10)) {
		all := school(t, simulate.Config{Students: 3000, Skills: 30, Answers: 40, Seed: 100 + world}, 20)
		_, accepted := weekly(t, all, night(7*10), nil) // by week 10, as many learners leave as arrive
		for week := 11; week <= 20; week++ {
			r, p := weekly(t, all, night(7*week), accepted)
			d := quality.Compare(accepted, p)
			weeks++
			if !strings.HasPrefix(d.Compared, "the 7 days to ") || d.Candidate.Students < 100 {
				t.Fatalf("week %d: comparison = %+v, want the last 7 days and at least 100 students", week, d)
			}
			if !r.OK || alarms(d) {
				n++
				t.Log(r.Failure, d.Statistics)
			}
			accepted = p
		}
	}
	t.Logf("%d alarms in %d weeks", n, weeks)
	if n > maxAlarms(weeks) {
		t.Errorf("%d alarms in %d weeks", n, weeks)
	}
}

// A change in the last week must not be hidden by the earlier weeks.
func TestDrift_ComparesOnlyTheNewWeek(t *testing.T) {
	all := school(t, simulate.Config{Students: 8000, Skills: 30, Answers: 40, Seed: 3}, 40)
	last := start.AddDate(0, 0, 7*38)
	_, accepted := weekly(t, all, last, nil)
	for _, h := range all {
		for k := range h {
			if h[k].Time > last.UnixMicro() && k%8 == 0 {
				h[k].Correct = false
			}
		}
	}
	for days, want := range map[int]string{
		7:  "the 7 days to 2024-09-30 03:00:00Z with the 7 to 2024-09-23 03:00:00Z",
		1:  "the 1 day to 2024-09-24 03:00:00Z with the 1 to 2024-09-17 03:00:00Z",
		10: "the 10 days to 2024-10-03 03:00:00Z with the 10 to 2024-09-19 03:00:00Z",
	} {
		d := compareUntil(t, all, last.AddDate(0, 0, days), accepted)
		if d.Compared != want {
			t.Errorf("%d days: compared %q, want %q", days, d.Compared, want)
		}
		answers := 0
		for _, h := range until(all, last.AddDate(0, 0, days)) {
			for _, e := range h {
				if e.Time > last.UnixMicro() {
					answers++
				}
			}
		}
		if d.Candidate.Answers != int64(answers) {
			t.Errorf("%d answers of %d days compared, there are %d", d.Candidate.Answers, days, answers)
		}
		isRateAlarm := func(s quality.Statistic) bool { return s.Alarm && s.Gate == "answer_rate" }
		if days == 7 && !slices.ContainsFunc(d.Statistics, isRateAlarm) {
			t.Errorf("the week's drift of %d students is not noticed", d.Candidate.Students)
		}
	}
}

// If days cannot be compared, whole histories are compared, and the report says why.
func TestDrift_ExplainsFallbackToWholeHistories(t *testing.T) {
	all := school(t, simulate.Config{Students: 1000, Skills: 30, Answers: 40, Seed: 3}, 10)
	compared := func(from, to time.Time) *quality.Drift {
		_, accepted := weekly(t, all, from, nil)
		d := compareUntil(t, all, to, accepted)
		if d.Why != "" {
			t.Fatal(d.Why)
		}
		if alarms(d) {
			t.Errorf("%v to %v: %+v", from, to, d.Statistics)
		}
		return d
	}
	at := start.AddDate(0, 0, 60)
	for want, d := range map[string]*quality.Drift{
		"is not older by a day; most students are in both":                        compared(at, at.Add(time.Hour)),
		"have 0 students, and those before 0: too few; most students are in both": compared(at.AddDate(0, 6, 0), at.AddDate(0, 6, 7)),
		"holds less than the 42 days to compare with":                             compared(start.AddDate(0, 0, 35), start.AddDate(0, 0, 37+35)),
	} {
		if !strings.Contains(d.Compared, want) {
			t.Errorf("%q does not say %q", d.Compared, want)
		}
		if grown := fmt.Sprint(d.Statistics[4].Why); (grown != "") != strings.Contains(d.Compared, "most students are in both") {
			t.Errorf("%q, activity %q", d.Compared, grown)
		}
	}
}
