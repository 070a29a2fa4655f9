package evaluate

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// measureSchools measures schools with the given numbers of students. The model is calibrated, except in the school "biased".
func measureSchools(t *testing.T, sizes map[string]int) []wire.StudentGroup {
	t.Helper()
	m := groupMeter{answers: map[string]*studentAnswers{}, seed: 1}
	groups := &lake.StudentGroups{Columns: []string{"school"}, Values: map[string][]string{}}
	for school, size := range sizes {
		for k := range size {
			student, a := fmt.Sprint(school, "/", k), &studentAnswers{logits: []float32{0, 0}, right: []uint8{0, 1}}
			if school == "biased" {
				a.logits = []float32{2, 3}
			}
			m.answers[student], groups.Values[student] = a, []string{school}
		}
	}
	got, err := m.measureColumns(groups)
	if err != nil {
		t.Fatal(err)
	}
	return got
}

func TestMeasureColumns_PoolsSmallGroups(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		sizes map[string]int
		want  []string
	}{
		{map[string]int{"a": 20, "b": 19, "c": 1, "": 21}, []string{`"" false 21 42 true`, `"a" false 20 40 true`, `"" true 20 40 true`}},
		{map[string]int{"a": 20, "b": 18, "": 1}, []string{`"a" false 20 40 true`, `"" true 19 38 false`}},
		{map[string]int{"a": 20}, []string{`"a" false 20 40 true`}},
	} {
		var got []string
		for _, g := range measureSchools(t, c.sizes) {
			got = append(got, fmt.Sprintf("%q %v %d %d %v", g.Value, g.Pooled, g.Students, g.Answers, g.AUC != nil || g.Calibration != nil))
		}
		if d := cmp.Diff(c.want, got); d != "" {
			t.Errorf("%v: value, pooled, students, answers, has metrics: %s", c.sizes, d)
		}
	}
}

func TestMeasureColumns_KeepsWorstGroupWithinLimit(t *testing.T) {
	t.Parallel()
	sizes := map[string]int{"biased": 20, "small": 21, "smaller": 20}
	for k := range wire.MaxGroupValues - 1 {
		sizes[fmt.Sprint(k)] = 22
	}
	got := measureSchools(t, sizes)
	if pool := got[len(got)-1]; len(got) != wire.MaxGroupValues+1 || !pool.Pooled || pool.Students != 41 {
		t.Errorf("got %d groups ending in %+v, want %d and a pool of 41 students", len(got), pool, wire.MaxGroupValues)
	}
	if worst := got[wire.WorstCalibrated(got)]; worst.Value != "biased" || *worst.AUC != 1 {
		t.Errorf("the worst group is %+v, want the biased school", worst)
	}
	if again := measureSchools(t, sizes); !cmp.Equal(got, again) {
		t.Error("the result depends on the order of a map")
	}
}
