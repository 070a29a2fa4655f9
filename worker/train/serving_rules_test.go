package train

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/stagekind"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/worker/train/traintest"
)

// trainAtLevel trains rekt with the train stage of a feature level, and returns the model and its data.
func trainAtLevel(t *testing.T, students *traintest.Students, level int) (*kernels.Params, checkpoint.Model, *Corpus) {
	t.Helper()
	r := newRound(t, 1, students)
	r.students.WithItems(t, r.blobs)
	s := fastReKT()
	a := r.assignment(0, s)
	a.Stage.Version = stagekind.VersionAt(stagekind.Train, level)
	result, err := Train(t.Context(), r.env(0), a)
	if err != nil {
		t.Fatal(err)
	}
	p, m, err := checkpoint.LoadWeights(t.Context(), r.blobs, result.Outputs["weights"])
	if err != nil {
		t.Fatal(err)
	}
	c, err := LoadCorpus(t.Context(), r.env(0), a.Stage.Inputs, s.Split, s.Window, s.Model)
	if err != nil {
		t.Fatal(err)
	}
	return p, m, c
}

func TestTrain_SetsServingRulesWithoutChangingTheWeights(t *testing.T) {
	t.Parallel()
	withUnusedSkill := func() *traintest.Students {
		students := traintest.NewStudents(80)
		students.Skills++
		return students
	}
	_, previous, _ := trainAtLevel(t, withUnusedSkill(), stagekind.StudentCorrections-1)
	if previous.CorrectsStudents || previous.UntrainedSkills != nil {
		t.Errorf("previous level: got CorrectsStudents %t and the untrained skills %v, want neither", previous.CorrectsStudents, previous.UntrainedSkills)
	}
	_, m, _ := trainAtLevel(t, withUnusedSkill(), stagekind.StudentCorrections)
	want := []int32{int32(len(m.Skills) - 1)}
	if !m.CorrectsStudents || !slices.Equal(m.UntrainedSkills, want) {
		t.Errorf("got CorrectsStudents %t and the untrained skills %v, want true and %v", m.CorrectsStudents, m.UntrainedSkills, want)
	}
	if m.Hash != previous.Hash {
		t.Errorf("got the weights %s, want %s", m.Hash, previous.Hash)
	}
}

// The mastery fit predicts a skill after each answer. If the next answer is on the same skill, the evaluation makes the
// same prediction by skill.
func TestMasteryFit_UsesTheStudentCorrection(t *testing.T) {
	t.Parallel()
	p, m, c := trainAtLevel(t, traintest.NewStudents(80), stagekind.StudentCorrections)
	evaluated, err := c.PredictAsReplica(p, m, "", 1, true)
	if err != nil {
		t.Fatal(err)
	}
	var got, want []float32
	bySkill := evaluated.BySkill
	err = replayAll(p, m, "", 1, c.Window, c.Tested.Len(), func(r replayer, k int) {
		h := new(c.Tested.At(k))
		read := c.readSkills(r, h, correctionsByIndex(m, c.ItemNames))
		var fitted float32
		for row, label := range c.Asked(*h, c.Window, true) {
			if label != kernels.Unasked {
				if h.Skill[row] == h.Skill[row-1] {
					got = append(got, fitted)
					want = append(want, kernels.Sigmoid(bySkill[0]))
				}
				bySkill = bySkill[1:]
			}
			fitted = read(row)(0)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want, got); d != "" || len(got) == 0 {
		t.Errorf("got %d predictions (-evaluation +fit):\n%s", len(got), d)
	}
}
