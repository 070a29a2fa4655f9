package checkpoint

import (
	"errors"
	"slices"
	"testing"

	"cohort/kernels"
	"cohort/kernels/rekt"
)

func TestServedWeights_GiveUntrainedSkillsTheMeanEmbedding(t *testing.T) {
	const width = 32
	p := kernels.InitParams(rekt.NewShape(3, 2, width), 1)
	hash := kernels.HashWeights(p)
	want := slices.Clone(p.Data)
	for unit := range width {
		want[width+unit] = (p.Data[unit] + p.Data[2*width+unit]) / 2
	}
	if got := (Model{UntrainedSkills: []int32{1}}).ServedWeights(p); !slices.Equal(got.Data, want) {
		t.Errorf("got the embeddings %v, want %v", got.Data[:3*width], want[:3*width])
	}
	if got := kernels.HashWeights(p); got != hash {
		t.Errorf("the stored weights now hash to %s, want %s", got, hash)
	}
}

func TestReadWeights_RejectsInvalidUntrainedSkills(t *testing.T) {
	p := kernels.InitParams(rekt.NewShape(3, 0, 32), 1)
	for _, skills := range [][]int32{{-1}, {3}, {1, 1}, {2, 1}, {0, 1, 2}} {
		f := file(t)(WeightsOf(p, Model{Skills: []string{"a", "b", "c"}, UntrainedSkills: skills}))
		if _, _, err := ReadWeights(f); !errors.Is(err, ErrCorrupt) {
			t.Errorf("%v: got %v, want ErrCorrupt", skills, err)
		}
	}
}

// The previous release would ignore the correction, so it must not be able to read the file.
func TestWeightsOf_RaisesTheVersionForStudentCorrections(t *testing.T) {
	p := kernels.InitParams(rekt.NewShape(1, 0, 32), 1)
	c, err := readContents(file(t)(WeightsOf(p, Model{Skills: []string{"a"}, CorrectsStudents: true})), "cohort-weights")
	if err != nil {
		t.Fatal(err)
	}
	if got := c.meta["version"]; got != "3" {
		t.Errorf("got version %s, want 3", got)
	}
}

func TestWeightsOf_RaisesTheVersionForLastingMemory(t *testing.T) {
	p := kernels.InitParams(rekt.NewShape(1, 0, 32), 1)
	for _, m := range []Model{{CarriesStates: true}, {DefaultForgetting: &kernels.DefaultForgetting{}}} {
		c, err := readContents(file(t)(WeightsOf(p, m)), "cohort-weights")
		if err != nil {
			t.Fatal(err)
		}
		if got := c.meta["version"]; got != "4" {
			t.Errorf("%+v: got version %s, want 4", m, got)
		}
	}
}

func TestReadWeights_RejectsInvalidDefaultForgetting(t *testing.T) {
	s := rekt.NewShape(1, 0, 32)
	s.Clocks = rekt.OneClock
	for floor, halfLife := range map[bool]int64{true: 0, false: 1} {
		s.Floor = floor
		m := Model{DefaultForgetting: &kernels.DefaultForgetting{HalfLife: halfLife}}
		if _, _, err := ReadWeights(file(t)(WeightsOf(kernels.InitParams(s, 1), m))); !errors.Is(err, ErrCorrupt) {
			t.Errorf("floor %t, half-life %d: got %v, want ErrCorrupt", floor, halfLife, err)
		}
	}
}
