package checkpoint

import (
	"errors"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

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

func TestServedWeights_GiveUntrainedRowsTheWeightedMean(t *testing.T) {
	for name, s := range map[string]kernels.Shape{
		"plain":  {Skills: 3, Embed: 2, Hidden: 5, Layers: 1},
		"direct": {Skills: 3, Hidden: 5, Layers: 2},
		"inputs": {Skills: 3, Embed: 2, Hidden: 5, Layers: 1, Kinds: 4, Levels: 2},
	} {
		t.Run(name, func(t *testing.T) {
			p := kernels.InitParams(s, 1)
			hash := kernels.HashWeights(p)
			want := kernels.InitParams(s, 1)
			mix := func(rows []float32, width, to, thrice, once int) {
				for unit := range width {
					rows[to*width+unit] = float32((3*float64(rows[thrice*width+unit]) + float64(rows[once*width+unit])) / 4)
				}
			}
			mix(want.E(), s.RowWidth(), 1, 0, 2)
			mix(want.E(), s.RowWidth(), 3, 5, 4)
			mix(want.Wout(), s.Hidden, 2, 1, 0)
			mix(want.Bout(), 1, 2, 1, 0)

			m := Model{InputAnswers: []int64{30, 0, 10, 0, 2, 6}, OutputAnswers: []int64{1, 3, 0}}
			if d := cmp.Diff(want.Data, m.ServedWeights(p).Data); d != "" {
				t.Errorf("served weights (-want +got):\n%s", d)
			}
			if got := kernels.HashWeights(p); got != hash {
				t.Errorf("the stored weights now hash to %s, want %s", got, hash)
			}
		})
	}
}

func TestServedWeights_KeepRowsWithoutTrainedPeers(t *testing.T) {
	p := kernels.InitParams(kernels.Shape{Skills: 1, Embed: 2, Hidden: 2, Layers: 1}, 1)
	m := Model{InputAnswers: []int64{0, 4}, OutputAnswers: []int64{4}}
	if d := cmp.Diff(p.Data, m.ServedWeights(p).Data); d != "" {
		t.Errorf("served weights (-want +got):\n%s", d)
	}
}

func TestReadWeights_RejectsInvalidRowAnswers(t *testing.T) {
	plain := kernels.Shape{Skills: 1, Embed: 2, Hidden: 2, Layers: 1}
	for name, m := range map[string]Model{
		"no outputs":     {Shape: plain, InputAnswers: []int64{0, 1}},
		"too few inputs": {Shape: plain, InputAnswers: []int64{1}, OutputAnswers: []int64{1}},
		"negative":       {Shape: plain, InputAnswers: []int64{-1, 1}, OutputAnswers: []int64{1}},
		"rekt":           {Shape: rekt.NewShape(1, 0, 32), InputAnswers: []int64{0, 1}, OutputAnswers: []int64{1}},
	} {
		if _, _, err := ReadWeights(file(t)(WeightsOf(kernels.InitParams(m.Shape, 1), m))); !errors.Is(err, ErrCorrupt) {
			t.Errorf("%s: got %v, want ErrCorrupt", name, err)
		}
	}
}

// A release that reads version 4 would reset the state of a dkt model, and serve its random rows.
func TestWeightsOf_RaisesTheVersionForTheRulesOfDKT(t *testing.T) {
	p := kernels.InitParams(kernels.Shape{Skills: 1, Embed: 2, Hidden: 2, Layers: 1}, 1)
	for _, m := range []Model{{CarriesStates: true}, {InputAnswers: []int64{0, 1}, OutputAnswers: []int64{1}}} {
		c, err := readContents(file(t)(WeightsOf(p, m)), "cohort-weights")
		if err != nil {
			t.Fatal(err)
		}
		if got := c.meta["version"]; got != "5" {
			t.Errorf("%+v: got version %s, want 5", m, got)
		}
	}
}
