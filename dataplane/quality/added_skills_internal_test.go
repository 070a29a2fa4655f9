package quality

import "testing"

func TestAddedSkills_FailOnlyForManyAnswers(t *testing.T) {
	for added, want := range map[AddedSkills]bool{
		{Answers: -30, NewRows: 100}:    false,
		{Answers: 20, NewRows: 100}:     false,
		{Answers: 21, NewRows: 100}:     true,
		{Answers: 100, NewRows: 10_000}: false,
		{Answers: 101, NewRows: 10_000}: true,
	} {
		if got := added.finding().fails(); got != want {
			t.Errorf("%+v: fails = %t, want %t", added, got, want)
		}
	}
}
