package quality_test

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/quality"
	"cohort/dataplane/settings"
	"cohort/dataplane/support/tiertest"
	"cohort/dkt/simulate"
)

// history is a learner's events, in order.
type history []dataplane.Event

// population simulates learners.
func population(t testing.TB, c simulate.Config) []history {
	t.Helper()
	all := make([]history, c.Students)
	masks := make([]string, c.Students)
	for k := range masks {
		masks[k] = masked(fmt.Sprint(c.Seed, k))
	}
	if _, err := simulate.Learners(c, func(a simulate.Answer) error {
		all[a.Student] = append(all[a.Student], dataplane.Event{
			Student: masks[a.Student], Time: a.Order, Item: fmt.Sprint(a.Problem), Skill: fmt.Sprint(a.Skill), Correct: a.Correct,
		})
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return all
}

func masked(s string) string {
	sum := sha256.Sum256([]byte(s))
	return hex.EncodeToString(sum[:16])
}

var driftOnly = settings.Validate{Drift: true}

// replay compares two disjoint random samples of n and m learners. If change is not nil, it is applied to the second
// sample.
func replay(t testing.TB, all []history, n, m int, seed uint64, change func(history) history) *quality.Drift {
	r := rand.New(rand.NewPCG(seed, 77))
	order := r.Perm(len(all))
	var ref, cand []history
	for _, k := range order[:n] {
		ref = append(ref, all[k])
	}
	for _, k := range order[n : n+m] {
		h := all[k]
		if change != nil {
			h = change(h)
		}
		cand = append(cand, h)
	}
	_, accepted := check(t, quality.Input{Spec: driftOnly}, ref)
	_, candidate := check(t, quality.Input{Spec: driftOnly}, cand)
	d := quality.Compare(accepted, candidate)
	if d.Why != "" {
		t.Fatal(d.Why)
	}
	return d
}

func alarms(d *quality.Drift) bool {
	for _, s := range d.Statistics {
		if s.Alarm {
			return true
		}
	}
	return false
}

// drawn scales down a test's number of random draws. It returns n/5 by default, n/20 with -short, and n with
// COHORT_DRAWS=all, which "make soak" sets.
func drawn(n int) int {
	switch {
	case testing.Short():
		return max(1, n/20)
	case os.Getenv("COHORT_DRAWS") == "all":
		return n
	}
	return max(1, n/5)
}

// maxAlarms returns the number of false alarms that a test tolerates in the given number of draws (at most 1,000). With
// a false-alarm rate of 1%, a test exceeds this number about once in 1,000 runs (binomial distribution).
func maxAlarms(draws int) int {
	for _, row := range []struct{ draws, alarms int }{{5, 1}, {20, 2}, {40, 3}, {60, 4}, {100, 5}, {200, 8}, {300, 9}} {
		if draws <= row.draws {
			return row.alarms
		}
	}
	return 21
}

// If nothing has changed, at most 1 comparison in 100 raises an alarm.
func TestDrift_FalseAlarmRateIsAtMostOnePercent(t *testing.T) {
	tiertest.SkipSlow(t)
	for name, c := range map[string]struct {
		accepted, candidate, skills, answers, replays int
		few                                           bool // if true, a twelfth of the students take a different course
	}{
		"60-and-60":                 {accepted: 60, candidate: 60, skills: 30, answers: 20, replays: 1000},
		"150-and-150":               {accepted: 150, candidate: 150, skills: 30, answers: 20, replays: 300},
		"60-and-240-of-1000-skills": {accepted: 60, candidate: 240, skills: 1000, answers: 20, replays: 300},
		"240-and-60-of-12-skills":   {accepted: 240, candidate: 60, skills: 12, answers: 20, replays: 300},
		"60-and-60-of-two-courses":  {accepted: 60, candidate: 60, skills: 30, answers: 20, replays: 300, few: true},
	} {
		t.Run(name, func(t *testing.T) {
			if c.accepted+c.candidate > 120 {
				tiertest.SkipRepetition(t, "the smaller groups")
			}
			t.Parallel()
			by := map[string]int{}
			n := 0
			var pool []history
			replays := drawn(c.replays)
			for k := range replays {
				if k%100 == 0 { // simulate a new population every 100 replays
					seed := uint32(k + c.accepted)
					pool = population(t, simulate.Config{Students: 1100, Skills: c.skills, Answers: c.answers, Seed: seed})
					if c.few {
						pool = append(pool, otherCourse(t, 100, seed)...)
					}
				}
				d := replay(t, pool, c.accepted, c.candidate, uint64(k), nil)
				if alarms(d) {
					n++
				}
				for _, s := range d.Statistics {
					if s.Alarm {
						by[s.Name]++
					}
				}
			}
			t.Logf("%d alarms in %d replays: %v", n, replays, by)
			if n > maxAlarms(replays) {
				t.Errorf("%d alarms in %d replays", n, replays)
			}
		})
	}
}

// otherCourse simulates learners who have different skills and give more answers.
func otherCourse(t testing.TB, students int, seed uint32) []history {
	all := population(t, simulate.Config{Students: students, Skills: 12, Answers: 60, Seed: seed + 1<<20})
	for _, h := range all {
		for k := range h {
			h[k].Skill = "other " + h[k].Skill
		}
	}
	return all
}

// each returns a function that copies a history and applies change to each event, with a random stream per history.
func each(change func(r *rand.Rand, e *dataplane.Event)) func(history) history {
	return func(h history) history {
		r := rand.New(rand.NewPCG(uint64(len(h)), uint64(h[0].Time)))
		out := make(history, len(h))
		for k, e := range h {
			change(r, &e)
			out[k] = e
		}
		return out
	}
}

// easiest returns the skill with the highest fraction of correct answers.
func easiest(all []history) (skill string) {
	n, right := map[string]float64{}, map[string]float64{}
	for _, h := range all {
		for _, e := range h {
			n[e.Skill]++
			if e.Correct {
				right[e.Skill]++
			}
		}
	}
	for _, s := range slices.Sorted(maps.Keys(n)) {
		if skill == "" || right[s]/n[s] > right[skill]/n[skill] {
			skill = s
		}
	}
	return skill
}

// Each kind of change must be detected in at least 8 of 10 random samples of the given size.
func TestDrift_DetectsEachKindOfChange(t *testing.T) {
	pool := population(t, simulate.Config{Students: 5000, Skills: 30, Answers: 40, Seed: 5})
	easy := easiest(pool)
	for name, c := range map[string]struct {
		students int
		gate     string
		change   func(history) history
	}{
		"five-points-fewer-right": {1000, "answer_rate", each(func(r *rand.Rand, e *dataplane.Event) {
			if e.Correct && r.Float64() < 0.05/0.65 {
				e.Correct = false
			}
		})},
		"ten-points-fewer-right": {200, "answer_rate", each(func(r *rand.Rand, e *dataplane.Event) {
			if e.Correct && r.Float64() < 0.10/0.65 {
				e.Correct = false
			}
		})},
		"one-skill-of-thirty-graded-the-wrong-way-round": {500, "answer_rate", each(func(_ *rand.Rand, e *dataplane.Event) {
			if e.Skill == easy {
				e.Correct = !e.Correct
			}
		})},
		"half-of-four-skills-of-thirty-swapped-for-others": {600, "population", each(func(r *rand.Rand, e *dataplane.Event) {
			var k int
			if _, err := fmt.Sscan(e.Skill, &k); err == nil && k < 4 && r.Float64() < 0.5 {
				e.Skill = fmt.Sprint(k + 10)
			}
		})},
		"a-twentieth-of-the-answers-on-new-skills": {300, "population", each(func(r *rand.Rand, e *dataplane.Event) {
			if r.Float64() < 0.05 {
				e.Skill = "new " + e.Skill
			}
		})},
		"students-who-answer-half-as-often": {200, "population", func(h history) history { return h[:max(1, len(h)/2)] }},
	} {
		t.Run(name, func(t *testing.T) {
			draws := 10
			if testing.Short() {
				draws = 1
			}
			noticed := 0
			for seed := range uint64(draws) {
				d := replay(t, pool, c.students, c.students, seed, c.change)
				if slices.ContainsFunc(d.Statistics, func(s quality.Statistic) bool { return s.Alarm && s.Gate == c.gate }) {
					noticed++
				}
			}
			t.Logf("noticed in %d of %d draws of %d students", noticed, draws, c.students)
			if noticed < draws*8/10 {
				t.Errorf("noticed in %d of %d draws of %d students", noticed, draws, c.students)
			}
		})
	}
}

// checkPopulation checks a dataset with the events and the profile of the accepted dataset.
func checkPopulation(t *testing.T, accepted, all []history) *quality.Report {
	t.Helper()
	in := checkInput{Input: quality.Input{Spec: driftOnly}}
	_, in.Reference = checkAgainst(t, in, accepted)
	in.HasBaseline = true
	in.accepted = accepted
	r, _ := checkAgainst(t, in, all)
	return r
}

// A different population, with fewer skills and shorter histories, must be reported.
func TestDrift_DetectsDifferentPopulation(t *testing.T) {
	old := population(t, simulate.Config{Students: 300, Skills: 30, Answers: 40, Seed: 5})
	fresh := population(t, simulate.Config{Students: 300, Skills: 12, Answers: 25, Seed: 6})
	exceedsChance := func(s quality.Statistic) bool { return s.Gate == "population" && s.Value > s.Bound }
	r := checkPopulation(t, old, fresh)
	if g := gate(t, r, "drift.population"); g.Status != quality.Warned {
		t.Errorf("gate = %+v, want a warning", g)
	}
	if !slices.ContainsFunc(r.Drift.Statistics, exceedsChance) {
		t.Errorf("statistics = %+v, want one above its threshold", r.Drift.Statistics)
	}
	r = checkPopulation(t, old, old)
	if !r.OK || slices.ContainsFunc(r.Drift.Statistics, exceedsChance) {
		t.Errorf("a dataset drifts from itself:\n%s", text(t, r))
	}
}

func TestDrift_SkipsComparisonWithTooFewStudents(t *testing.T) {
	all := population(t, simulate.Config{Students: 100, Skills: 10, Answers: 10, Seed: 5})
	r := checkPopulation(t, all[:49], all)
	if g := gate(t, r, "drift.population"); g.Status != quality.Noted || len(g.Lines) > 0 || !r.OK {
		t.Errorf("gate = %+v, want a note without statistics", g)
	}
	if got := r.Drift.Accepted.Students; got != 49 {
		t.Errorf("accepted students = %d, want 49", got)
	}
}
