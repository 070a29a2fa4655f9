package rating_test

import (
	"math"
	"testing"

	"cohort/coordinator/student/rating"
	"cohort/dataplane/table/value"
	"cohort/dkt/checkpoint"
)

func TestAdd_ChangesAnsweredSkillMoreThanOtherSkills(t *testing.T) {
	t.Parallel()
	settings := rating.DefaultSettings()
	for _, correct := range []bool{true, false} {
		var student rating.Student
		var practised, other rating.Rating
		settings.Add(&student, &practised, correct, false)
		own := settings.Logit(&student, &practised) - settings.Start
		general := settings.Logit(&student, &other) - settings.Start
		if (general > 0) != correct || own/general <= 1 {
			t.Errorf("correct = %t: the skill moved by %g, and another skill by %g", correct, own, general)
		}
	}
}

func TestAdd_AnswersOfOneSubmissionDoNotPredictEachOther(t *testing.T) {
	t.Parallel()
	settings := rating.DefaultSettings()
	var student rating.Student
	var skill rating.Rating
	for k := range 3 {
		if got := settings.Add(&student, &skill, true, k > 0); got != settings.Start {
			t.Errorf("answer %d of the first submission: got the logit %g, want %g", k, got, settings.Start)
		}
	}
	want := settings.Logit(&student, &skill)
	if got := settings.Add(&student, &skill, true, false); got != want || got <= settings.Start {
		t.Errorf("the next submission: got the logit %g, want %g", got, want)
	}
}

func TestEasiness_DoesNotDoubleCountItemAndSkillAnswers(t *testing.T) {
	t.Parallel()
	var sums checkpoint.Question
	for k := range 1000 {
		sums.AddProbability(0.5, k%4 > 0)
	}
	newItem := rating.Easiness(sums, checkpoint.Question{})
	onlyItem := rating.Easiness(sums, sums)
	if newItem < 0.9 || math.Abs(float64(onlyItem-newItem)) > 0.05 {
		t.Errorf("got %g for a new item and %g for the skill's only item, want about 1 for both", newItem, onlyItem)
	}
}

func TestSkillKey_SurvivesNormalization(t *testing.T) {
	t.Parallel()
	for _, skill := range []string{"add", "Brüche  kürzen", "分数"} {
		if key := rating.SkillKey(skill); value.Name(key) != key || !rating.IsSkillKey(key) || rating.IsSkillKey(skill) {
			t.Errorf("%q: got the key %q", skill, key)
		}
	}
}
