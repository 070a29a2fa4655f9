package evaluate

import (
	"slices"
	"testing"

	"cohort/coordinator/student/rating"
	"cohort/dataplane"
	"cohort/dkt/sequence"
	"cohort/kernels"
)

func TestStarterLogits_FollowTheRatingsOfAReplica(t *testing.T) {
	t.Parallel()
	h := dataplane.History{Student: "ann", Skill: []int32{0, 1, 1, 0, 1, 0}, Correct: []uint8{1, 0, 1, 1, 0, 1}, Together: []uint8{0, 0, 1, 0, 0, 0}}
	other := h
	other.Student = "bob"
	build := func(histories ...dataplane.History) *sequence.Set {
		t.Helper()
		set, err := sequence.Cut(histories, sequence.Options{Window: 10, Simultaneous: true, Vocabulary: kernels.Vocabulary{Skills: 2}})
		if err != nil {
			t.Fatal(err)
		}
		return set
	}
	settings := rating.DefaultSettings()
	var student rating.Student
	var skills [2]rating.Rating
	var want []float32
	for k, skill := range h.Skill {
		want = append(want, settings.Add(&student, &skills[skill], h.Correct[k] == 1, h.Together[k] == 1))
	}
	want = want[1:] // a student's first answer is not measured
	if got := starterLogits(&sequence.Set{}, build(h, other), 2); !slices.Equal(got, slices.Concat(want, want)) {
		t.Errorf("without training answers: got %v, want %v for both students", got, want)
	}
	got := starterLogits(build(other), build(h), 2)
	if got[0] >= want[0] || got[2] <= want[2] {
		t.Errorf("with training answers: got %v, want skill 1 below and skill 0 above %v", got, want)
	}
}
