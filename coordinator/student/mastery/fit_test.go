package mastery

import (
	"math/big"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
)

func TestClusters_ConfirmTargetOnlyWithStatisticalConfidence(t *testing.T) {
	t.Parallel()
	type students struct{ count, moments, right int64 } // moments and right are per student
	for name, c := range map[string]struct {
		all  []students
		want bool
	}{
		"enough":                {[]students{{100, 2, 6}}, true},
		"none":                  {nil, false},
		"too few":               {[]students{{19, 50, 150}}, false},
		"below the share":       {[]students{{5000, 1, 2}}, false},
		"above it by chance":    {[]students{{12, 1, 3}, {8, 1, 2}}, false},
		"above it beyond doubt": {[]students{{1200, 1, 3}, {800, 1, 2}}, true},
		// These 3000 answers would confirm the target if they were independent.
		"each student is the same in all answers": {[]students{{20, 25, 75}, {20, 25, 55}}, false},
	} {
		var all clusters
		for _, s := range c.all {
			for range s.count {
				all.add(s.moments, s.right)
			}
		}
		all.add(0, 0)
		if got := all.confirms(big.NewRat(85, 100)); got != c.want {
			t.Errorf("%s: %t: %+v", name, got, all)
		}
	}
}

// repeatedTracks returns 100 students with the same answers on one skill. p is P(correct) after each answer.
func repeatedTracks(answers string, p ...float32) []Track {
	h := dataplane.History{Skill: make([]int32, len(answers))}
	for _, a := range []byte(answers) {
		h.Correct = append(h.Correct, a-'0')
	}
	return slices.Repeat([]Track{{History: h, pauses: 1, p: p, nextCorrect: countNextCorrect(h, nil)}}, 100)
}

func TestFit_FindsLowestThresholdThatReachesTarget(t *testing.T) {
	t.Parallel()
	// In these tracks, only the verdict after the third answer can be positive. Three more answers follow it.
	third := func(p float32, next string) []Track { return repeatedTracks("111"+next, 0, 0, p, 0, 0, 0) }
	kept := func(next string) []Track {
		p := make([]float32, 3+len(next))
		p[2] = .99
		return repeatedTracks("111"+next, p...)
	}
	for name, c := range map[string]struct {
		tracks []Track
		want   []float64
	}{
		"a weak band ends the descent": {
			slices.Concat(third(.4, "111"), third(.55, "111"), third(.72, "110"), third(.78, "111"), third(.96, "111")), []float64{0, .75, .75, .75},
		},
		"no band keeps the promise": {third(.99, "101"), []float64{0, 0, 0, 0}},
		// P is high only after the third answer. The positive verdict persists through the correct answers, and is then
		// followed by wrong answers.
		"a kept yes counts":               {kept("111000"), []float64{0, 0, 0, 0}},
		"a kept yes counts in later rows": {kept("11111000"), []float64{0, 0, 0, 0}},
		"a kept yes holds":                {kept("11111111"), []float64{0, .95, .95, .95}},
	} {
		promise, _ := Fit(c.tracks, NewRule(nil, nil), 0.85, 2)
		if d := cmp.Diff(c.want, promise.From); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}

func TestFit_ReusesPreviousThresholdForRowWithFewStudents(t *testing.T) {
	t.Parallel()
	promise, _ := Fit(repeatedTracks("111111", 0, 0, .92, .92, .92, .92), NewRule(nil, nil), 0.85, 2)
	if d := cmp.Diff([]float64{0, .9, .9, .9}, promise.From); d != "" {
		t.Error(d)
	}
}

func TestWarning_NamesTheCause(t *testing.T) {
	t.Parallel()
	p := []float32{0, 0, .92, 0, 0, 0}
	for want, tracks := range map[string][]Track{
		"of the 19 students":   repeatedTracks("111111", p...)[:19],
		"are too few":          slices.Concat(repeatedTracks("111111", p...)[:14], repeatedTracks("111110", p...)[:9]),
		"lower mastered.right": repeatedTracks("111100", p...),
	} {
		rule := NewRule(nil, nil)
		promise, support := Fit(tracks, rule, 0.85, 1)
		measurement := NewMeasurement(rule, promise)
		measurement.Add(tracks, 1)
		result := measurement.Result()
		if result.Support = support; !strings.Contains(Warning(result), want) {
			t.Errorf("got %q, want %q in it", Warning(result), want)
		}
	}
}

func TestLowerTarget_ReturnsHighestAchievableTarget(t *testing.T) {
	t.Parallel()
	p := []float32{0, 0, .92, 0, 0, 0}
	rule := NewRule(nil, nil)
	for name, c := range map[string]struct {
		tracks []Track
		want   float64
	}{
		// 83.3 % of the next answers are correct, with a standard error of 1.5 %.
		"a margin below the best accuracy": {slices.Concat(repeatedTracks("111111", p...), repeatedTracks("111110", p...)), 0.8},
		"no valid target":                  {repeatedTracks("111100", p...), 0},
		"too few students":                 {repeatedTracks("111111", p...)[:19], 0},
	} {
		_, support := Fit(c.tracks, rule, 0.95, 1)
		if got := LowerTarget(c.tracks, rule, 0.95, support, 1); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
