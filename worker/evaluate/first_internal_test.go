package evaluate

import (
	"log/slog"
	"slices"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dkt/sequence"
	"cohort/worker/task"
	"cohort/worker/team"
	"cohort/worker/train/traintest"
)

func TestFirstOnItems_MarksFirstAnswerPerItem(t *testing.T) {
	a := &dataplane.Answered{History: dataplane.History{Item: []int32{1, 2, 2, 1, 0, 0, 3}, Again: []uint8{0, 0, 1, 0, 0, 0, 0}}}
	// The third step is an additional skill of the second answer, and item 0 has no name.
	want := []bool{true, true, false, true, true, true}
	if got := firstOnItems(a, []string{"", "a", "b", "c"}, []int{1, 1, 1, 0}, 2); !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	if got := firstOnItems(&dataplane.Answered{}, nil, nil, 1); len(got) != 0 {
		t.Errorf("a student without answers: %v", got)
	}
}

// On first answers, the candidate is compared with the per-skill mean, whatever the evaluation's main baseline is. A
// candidate that only reproduces the per-skill mean has a gain of 0.
func TestCompareWithMean_UsesSkillMeanForFirstAnswers(t *testing.T) {
	t.Parallel()
	c := &comparison{env: task.Env{Logger: slog.New(slog.DiscardHandler)}, test: &sequence.Set{}}
	traintest.SetKind(&c.a, stagekind.Evaluate)
	var first, again []bool
	for k := range 400 { // every second answer is a correct answer to a repeated question
		is, skill, right := k%2 == 0, k/2%2, uint8(1)
		if is && k/4%4 > 2*skill {
			right = 0
		}
		first, again = append(first, is), append(again, !is)
		z := float32(skill)
		if !is {
			z = 5
		}
		c.paired.Candidate, c.skillMean = append(c.paired.Candidate, z), append(c.skillMean, float32(skill))
		c.paired.Baseline = append(c.paired.Baseline, 0)
		c.paired.Right, c.paired.Student = append(c.paired.Right, right), append(c.paired.Student, int32(k/20))
	}
	if m := compareWithMean(t, c, first); m == nil || m.AUC <= 0.6 || m.Gain != 0 || m.GainLow != 0 || m.GainHigh != 0 {
		t.Errorf("it knows the skills alone: %+v", m)
	}
	for k, right := range c.paired.Right {
		c.paired.Candidate[k] += float32(right)
	}
	if m := compareWithMean(t, c, first); m == nil || m.GainLow <= 0 {
		t.Errorf("it knows more than the skills: %+v", m)
	}
	if m := compareWithMean(t, c, again); m != nil {
		t.Errorf("all answers are right, and yet compared: %+v", m)
	}
}

func compareWithMean(t *testing.T, c *comparison, in []bool) *wire.MeanComparison {
	t.Helper()
	var p team.Plan
	var s wire.Segment
	c.addMeanComparison(&p, in, &s)
	if err := c.run(t.Context(), &p); err != nil {
		t.Fatal(err)
	}
	return s.SkillMean
}
