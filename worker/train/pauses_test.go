package train

import (
	"fmt"
	"slices"
	"testing"

	"cohort/dataplane"
	"cohort/dkt/checkpoint"
	"cohort/dkt/sequence"
	"cohort/kernels"
)

// pausing returns the histories of students who alternate between two skills, and pause for the same time between all
// answers.
func pausing(students, pauses int, pause int64) (all []dataplane.History) {
	for k := range students {
		h := dataplane.History{Student: fmt.Sprint(pause, "-", k), Correct: make([]uint8, pauses+1)}
		for t := range pauses + 1 {
			h.Skill, h.Answered = append(h.Skill, int32(t%2)), append(h.Answered, 1+int64(t)*pause)
		}
		all = append(all, h)
	}
	return all
}

func TestSupportedPauses_RequireEnoughAnswersAndStudents(t *testing.T) {
	t.Parallel()
	const short, long = 10, 1000
	for name, c := range map[string]struct {
		histories []dataplane.History
		want      checkpoint.SupportedPauses
	}{
		"too little data":            {pausing(19, 50, short), checkpoint.SupportedPauses{Student: -1, Skill: -1}},
		"199 answers":                {append(pausing(199, 1, long), pausing(40, 90, short)...), checkpoint.SupportedPauses{Student: short, Skill: 2 * short}},
		"19 students":                {append(pausing(19, 90, long), pausing(40, 90, short)...), checkpoint.SupportedPauses{Student: short, Skill: 2 * short}},
		"long pauses come last":      {append(pausing(40, 90, long), pausing(20, 11, 2*long)...), checkpoint.SupportedPauses{Student: 2 * long, Skill: 4 * long}},
		"19 students with 3 windows": {append(pausing(19, 500, long), pausing(40, 90, short)...), checkpoint.SupportedPauses{Student: short, Skill: 2 * short}},
		"no pauses":                  {pausing(40, 90, 0), checkpoint.SupportedPauses{}},
		"200 answers":                {append(pausing(20, 10, long), pausing(40, 90, short)...), checkpoint.SupportedPauses{Student: long, Skill: 2 * short}},
		"200 answers on a skill":     {append(pausing(20, 11, long), pausing(40, 90, short)...), checkpoint.SupportedPauses{Student: long, Skill: 2 * long}},
	} {
		set, err := sequence.Cut(c.histories, sequence.Options{Window: 200, Vocabulary: kernels.Vocabulary{Skills: 2}, Clocks: true})
		if err != nil {
			t.Fatal(err)
		}
		if got := supportedPauses(set, 2, 0); got.SupportedPauses != c.want {
			t.Errorf("%s: got %+v, want %+v", name, *got, c.want)
		}
	}
}

func TestSupportedPauses_CountOnlyRepeatsOfNamedItems(t *testing.T) {
	t.Parallel()
	histories := pausing(40, 29, 10)
	for k := range histories {
		histories[k].Item = slices.Repeat([]int32{0, 1, 2}, 10)
	}
	for want, numbers := range map[int64][]int32{30: {1, 2, 3}, -1: {0, 0, 0}} {
		set, err := sequence.Cut(histories, sequence.Options{Window: 200, Vocabulary: kernels.Vocabulary{Skills: 2}, Clocks: true, Items: numbers})
		if err != nil {
			t.Fatal(err)
		}
		if got := supportedPauses(set, 2, 3).item; got != want {
			t.Errorf("items %v: got %d, want %d", numbers, got, want)
		}
	}
}

func BenchmarkSupportedPauses(b *testing.B) {
	set, err := sequence.Cut(pausing(2000, 60, 10), sequence.Options{Window: 200, Vocabulary: kernels.Vocabulary{Skills: 2}, Clocks: true})
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		supportedPauses(set, 2, 0)
	}
}
