package mastery

import (
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/kernels"
	"cohort/kernels/rekt"
)

const start int64 = 20_000 * day

// event is an answer, followed by a check of the verdict.
type event struct {
	at       int64 // time of the answer, relative to start
	other    bool  // the answer is on another skill
	together bool
	correct  bool
	p        float32 // P(correct) right after the answer; it is 0.02 lower for each later range in pauseStarts
	look     int64   // time of the check, relative to the answer
	want     string
}

func TestVerdict_ChangesWithAnswersAndElapsedTime(t *testing.T) {
	t.Parallel()
	const yes, no = wire.Mastered, wire.NotMastered
	flat, gained := []float64{.8, .8, .8, .8}, event{correct: true, p: .85, want: yes} // after gained, the skill stays mastered for 36 hours
	for name, c := range map[string]struct {
		from   []float64
		events []event
	}{
		"P falls after a correct answer": {flat, []event{gained, {correct: true, p: .6, look: 36*hour - 1, want: yes}}},
		"the threshold rises":            {[]float64{.8, .95, 0, 0}, []event{gained, gained, gained, gained, gained, gained}},
		"waiting withdraws":              {flat, []event{{correct: true, p: .85, look: 36 * hour, want: no}}},
		"a high P never expires":         {flat, []event{{correct: true, p: .99, look: 999 * day, want: yes}}},
		"a wrong answer withdraws":       {flat, []event{gained, {p: .79, want: no}}},
		"a wrong answer shortens":        {flat, []event{gained, gained, gained, {p: .81, want: yes}, {p: .81, look: hour, want: no}}},
		"a wrong answer never grants":    {flat, []event{{p: .99, want: no}}},
		"a wrong answer never renews":    {flat, []event{gained, gained, gained, {at: 30 * day, p: .99, want: no}}},
		"another skill changes nothing":  {flat, []event{gained, {other: true, want: yes}}},
		"the last yes shown is renewed":  {flat, []event{gained, {at: 30 * day, correct: true, p: .6, want: yes}}},
		"an older yes is dropped": {flat, []event{
			gained, {at: 30 * day, other: true, want: no}, {at: 30 * day, correct: true, p: .6, want: no},
		}},
		"a page renews the yes shown before it": {flat, []event{
			gained, {at: 30 * day, other: true, want: no}, {at: 30 * day, together: true, correct: true, p: .6, want: yes},
		}},
		"a later row has a threshold": {[]float64{0, 0, .8, 0}, []event{{correct: true, p: .99, want: wire.TooFew}}},
		"no later row has one":        {[]float64{.8, 0, 0, 0}, []event{{want: no}, {want: no}, {correct: true, p: .99, want: no}}},
		"a weak student is told so":   {[]float64{0, 0, .8, 0}, []event{{p: .3, want: no}}},
		"no row has one":              {[]float64{0, 0, 0, 0}, []event{{correct: true, p: .99, want: wire.NoPromise}}},
	} {
		var v Verdict
		var clock Clock
		rule := NewRule(&wire.MasteryPromise{Right: .85, From: c.from}, nil)
		for k, e := range c.events {
			clock.Advance(start+e.at, e.together)
			if !e.other {
				v.Add(rule, clock, Answer{Correct: e.correct}, func(pause int64) float32 { return e.p - .02*float32(slices.Index(pauseStarts[:], pause)) })
			}
			if got := v.At(rule, clock, start+e.at+e.look).Mastered; got != e.want {
				t.Errorf("%s, event %d: got %q, want %q", name, k, got, e.want)
			}
		}
	}
}

func TestPauseStarts_MatchReKTPauseBounds(t *testing.T) {
	t.Parallel()
	bounds := rekt.PauseBounds(kernels.TwoClocks)
	if want := bounds[len(bounds)-(Pauses-1):]; !slices.Equal(pauseStarts[1:], want) {
		t.Errorf("got %v, want %v", pauseStarts[1:], want)
	}
}

// judge returns the judgement after some answers on skill 1. In answers, a letter is a correct answer on the item of that name,
// and a dot is an incorrect answer. P(correct) is p without a pause, and falls by 0.04 with each pause length.
func judge(rule *Rule, answers string, p float32, pause int64) Judgement {
	var v Verdict
	var clock Clock
	for _, a := range answers {
		clock.Advance(start, false)
		v.Add(rule, clock, Answer{Skill: 1, Item: int64(a), Correct: a != '.'}, func(pause int64) float32 {
			return p - .04*float32(slices.Index(pauseStarts[:], pause))
		})
	}
	return v.At(rule, clock, start+pause)
}

func TestVerdict_RequiresEnoughCorrectAnswersOnDifferentItems(t *testing.T) {
	t.Parallel()
	early := &wire.MasteryPromise{Right: .8, From: []float64{.8, .8, 0, 0}}
	varied, single, untargeted := NewRule(early, []int32{1}), NewRule(early, nil), NewRule(nil, []int32{1})
	yes, no := Judgement{Status: wire.StatusLearned, Mastered: wire.Mastered}, Judgement{Status: wire.StatusLearning, Mastered: wire.NotMastered}
	for _, c := range []struct {
		rule    *Rule
		answers string
		p       float32
		pause   int64
		want    Judgement
	}{
		{varied, "ab", .9, 0, yes},
		{varied, "ab", .9, 30 * day, Judgement{Status: wire.StatusDue, Mastered: wire.NotMastered, Lapsed: true}},
		{varied, "aaaaa", .99, 0, no},
		{varied, "." + strings.Repeat("a", 30), .99, 0, no},
		{single, "aaaaa", .99, 0, yes},
		{varied, "......abcdabcdab", .6, 0, no},
		{varied, "......abcdabcdabc", .6, 0, yes},
		{varied, "..a.b", .99, 0, no},
		{untargeted, "ab", .99, 0, Judgement{Status: wire.StatusLearning}},
		{untargeted, "abc", .99, 0, Judgement{Status: wire.StatusLearned}},
		{untargeted, "abc", .79, 0, Judgement{Status: wire.StatusLearning}},
	} {
		if got := judge(c.rule, c.answers, c.p, c.pause); got != c.want {
			t.Errorf("%q with P = %v: got %+v, want %+v", c.answers, c.p, got, c.want)
		}
	}
}

// Of all sequences of 12 coin flips, at most 5 % count as sufficient evidence.
func TestEvidence_IsRarelySufficientForRandomGuesses(t *testing.T) {
	t.Parallel()
	const answers = 12
	convinced := 0
	for flips := range 1 << answers {
		var e Evidence
		for k := range answers {
			e.Add(flips>>k&1 == 1)
		}
		if e.Sufficient() {
			convinced++
		}
	}
	if share := float64(convinced) / (1 << answers); share > 0.05 || share == 0 {
		t.Errorf("got a fraction of %.3f, want at most 0.05", share)
	}
}

func TestVerdict_RequiresLongCorrectStreakIfNoThresholdFits(t *testing.T) {
	t.Parallel()
	for target, run := range map[float64]int{.8: 11, .9: 22, .95: 30} {
		rule := NewRule(&wire.MasteryPromise{Right: target, From: make([]float64, 4)}, []int32{1})
		correct := strings.Repeat("ab", run)[:run]
		for answers, status := range map[string]string{
			correct[1:]:              wire.StatusLearning,
			correct:                  wire.StatusLearned,
			"..." + correct:          wire.StatusLearned,
			correct + ".abcde":       wire.StatusLearning,
			strings.Repeat("a", run): wire.StatusLearning,
		} {
			want := Judgement{Status: status, Mastered: wire.NoPromise}
			if got := judge(rule, answers, .99, 0); got != want {
				t.Errorf("target %v, %q: got %+v, want %+v", target, answers, got, want)
			}
		}
	}
}
