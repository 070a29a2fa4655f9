package dktmodel

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/worker/model"
)

func testWeights() *kernels.Params {
	return kernels.InitParams(kernels.Shape{Skills: 2, Embed: 3, Hidden: 8, Layers: 1}, 1)
}

// predictAfter returns P(correct) of each skill after some answers. It checks that Step and AfterEach agree.
func predictAfter(t *testing.T, info checkpoint.Model, window int, answers []model.Answer) []float32 {
	t.Helper()
	info.Skills = []string{"a", "b"}
	n, err := Kind{}.OpenNetwork(model.Stored{Params: testWeights(), Info: info, Window: window, Threads: 1, Queue: 8, Observe: func(int) {}})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	p, err := n.AfterEach(t.Context(), [][]model.Answer{answers}, 0, false)
	if err != nil {
		t.Fatal(err)
	}
	o, err := n.Step(t.Context(), nil, 0, answers, model.Questions{AllSkills: true})
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(p[0], o.P); d != "" {
		t.Errorf("(-AfterEach +Step):\n%s", d)
	}
	return p[0]
}

func TestNetwork_CarriesTheStateOnlyIfTheMetadataSaysSo(t *testing.T) {
	answers := []model.Answer{{Right: true}, {Skill: 1}, {Skill: 1, Right: true}, {}, {Right: true}}
	whole := predictAfter(t, checkpoint.Model{}, len(answers), answers)
	if d := cmp.Diff(whole, predictAfter(t, checkpoint.Model{CarriesStates: true}, 4, answers)); d != "" {
		t.Errorf("with CarriesStates (-whole history +got):\n%s", d)
	}
	last := predictAfter(t, checkpoint.Model{}, 4, answers[4:])
	if d := cmp.Diff(last, predictAfter(t, checkpoint.Model{}, 4, answers)); d != "" {
		t.Errorf("without CarriesStates (-last window +got):\n%s", d)
	}
}

// If only one skill is trained, the mean of the trained rows is that skill's row.
func TestNetwork_PredictsAnUntrainedSkillFromTheTrainedSkills(t *testing.T) {
	info := checkpoint.Model{InputAnswers: []int64{3, 0, 5, 0}, OutputAnswers: []int64{8, 0}}
	trained := predictAfter(t, checkpoint.Model{}, 4, []model.Answer{{Right: true}, {}})[0]
	got := predictAfter(t, info, 4, []model.Answer{{Skill: 1, Right: true}, {Skill: 1}})
	if d := cmp.Diff([]float32{trained, trained}, got); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}
