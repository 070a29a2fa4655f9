package shadow

import (
	"math"
	"math/rand/v2"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
)

// class describes simulated students, and the two models that predict their answers.
type class struct {
	students, answers int
	shift             float64 // added to the students' logits, unknown to both models
	noise             float64 // standard deviation of the error in the candidate's logits; the baseline's is 0.3
	bias              float64 // added to the candidate's probabilities
}

func sigmoid(z float64) float64 { return 1 / (1 + math.Exp(-z)) }

// isRolledBack simulates the class, and reports whether a leader that checks after each student would roll back.
// Besides the noise per answer, each model has a random error per student, and the candidate has one for the whole
// class.
func (c class) isRolledBack(random *rand.Rand) (rolledBack bool, last *wire.LiveComparison) {
	var all Comparison
	offset := 0.1 * random.NormFloat64()
	for id := range uint64(c.students) {
		ability, candidate, baseline := 0.7*random.NormFloat64(), offset+0.15*random.NormFloat64(), 0.15*random.NormFloat64()
		for range c.answers {
			z := 0.5 + ability + random.NormFloat64()
			all.Add(id, Answer{
				Correct:   random.Float64() < sigmoid(z+c.shift),
				Candidate: min(max(sigmoid(z+candidate+c.noise*random.NormFloat64())+c.bias, 0.01), 0.99),
				Baseline:  sigmoid(z + baseline + 0.3*random.NormFloat64()),
			})
		}
		rolledBack = rolledBack || Worse(all.Result(), 0.15) != ""
	}
	return rolledBack, all.Result()
}

func TestWorse_DistinguishesBadModelsFromUnusualStudents(t *testing.T) {
	t.Parallel()
	seed := seedtest.Fixed(t)
	for name, c := range map[string]struct {
		class
		min, max int // accepted range for the number of rollbacks in 50 deployments
	}{
		"equal, strong students": {class{200, 50, 3, 0.3, 0}, 0, 1},
		"equal, weak students":   {class{200, 50, -2.5, 0.3, 0}, 0, 1},
		"equal, few students":    {class{20, 10, 9, 0.3, 0}, 0, 1},
		"AUC lower by 0.03":      {class{200, 50, 0, 0.7, 0}, 45, 50},
		"too low by 0.2":         {class{200, 50, 0, 0.3, -0.2}, 45, 50},
		"too high by 0.2":        {class{200, 50, 0, 0.3, 0.2}, 45, 50},
	} {
		rollbacks, loss := 0, 0.0
		for run := range uint64(50) {
			rolledBack, last := c.isRolledBack(rand.New(rand.NewPCG(seed, run)))
			if loss += (last.Baseline.AUC - last.Candidate.AUC) / 50; rolledBack {
				rollbacks++
			}
		}
		if t.Logf("%s: %d of 50 rolled back; mean loss of AUC %.4f", name, rollbacks, loss); rollbacks < c.min || rollbacks > c.max {
			t.Errorf("%s: got %d rollbacks, want %d to %d", name, rollbacks, c.min, c.max)
		}
	}
}

func TestWorse_IsDisabledByAThresholdOfZero(t *testing.T) {
	t.Parallel()
	_, c := class{200, 50, 0, 2, -0.3}.isRolledBack(rand.New(rand.NewPCG(1, 1)))
	if Worse(c, 0) != "" || Worse(c, 0.15) == "" {
		t.Errorf("got %q and %q, want only the second", Worse(c, 0), Worse(c, 0.15))
	}
}

func TestComparison_LimitsTheAnswersOfAStudent(t *testing.T) {
	t.Parallel()
	var c Comparison
	for range 1000 {
		c.Add(1, Answer{Correct: true, Candidate: 0.1, Baseline: 0.9})
	}
	if r := c.Result(); r.Answers != maxStudentAnswers || r.Significant || c.Wants(1) || !c.Wants(2) {
		t.Errorf("got %+v, want %d answers and no significance", r, maxStudentAnswers)
	}
}
