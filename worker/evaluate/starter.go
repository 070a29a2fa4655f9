package evaluate

import (
	"cohort/coordinator/student/rating"
	"cohort/dkt/checkpoint"
	"cohort/dkt/sequence"
	"cohort/kernels"
)

// ratedAnswer is an answer that a set predicts, with the starter's logit before the easiness of the question is added.
type ratedAnswer struct {
	skill, item int32 // item is 0 if there is none
	correct     bool
	logit       float32
	isPredicted bool // the set has a label for the answer; other answers are only inputs
}

// starterLogits returns the starter model's logit for each predicted answer of the test set. The starter has seen the
// training set as live answers. The sets must be plain; see sequence.Set.Plain.
func starterLogits(training, test *sequence.Set, skillCount int) []float32 {
	return fitStarter(training, skillCount).predict(test, skillCount)
}

// starterSums holds what the starter model learns from the training answers.
type starterSums struct{ skills, items sumsByID }

func fitStarter(training *sequence.Set, skillCount int) *starterSums {
	var s starterSums
	rateAnswers(training, skillCount, func(a ratedAnswer) {
		p := kernels.Sigmoid(a.logit)
		s.skills.of(a.skill).AddProbability(p, a.correct)
		if a.item != 0 {
			s.items.of(a.item).AddProbability(p, a.correct)
		}
	})
	return &s
}

func (s *starterSums) predict(test *sequence.Set, skillCount int) []float32 {
	logits := make([]float32, 0, test.Answers())
	rateAnswers(test, skillCount, func(a ratedAnswer) {
		if a.isPredicted {
			logits = append(logits, a.logit+rating.Easiness(*s.skills.of(a.skill), *s.items.of(a.item)))
		}
	})
	return logits
}

// sumsByID holds the sums of the prediction errors of each skill or item.
type sumsByID []checkpoint.Question

func (s *sumsByID) of(id int32) *checkpoint.Question {
	if missing := int(id) + 1 - len(*s); missing > 0 {
		*s = append(*s, make([]checkpoint.Question, missing)...)
	}
	return &(*s)[id]
}

// rateAnswers runs the starter's ratings over each student's answers, and calls visit for each answer.
func rateAnswers(set *sequence.Set, skillCount int, visit func(ratedAnswer)) {
	settings := rating.DefaultSettings()
	var student rating.Student
	skills := make([]rating.Rating, skillCount)
	var practised []int32 // the skills whose ratings must be reset for the next student
	for k, q := range set.All() {
		if k > 0 && set.Student(k) != set.Student(k-1) {
			student = rating.Student{}
			for _, skill := range practised {
				skills[skill] = rating.Rating{}
			}
			practised = practised[:0]
		}
		for row := range len(q.In) + 1 {
			a, hasOutcome := answerAt(q, row, int32(skillCount))
			if !hasOutcome {
				continue
			}
			practised = append(practised, a.skill)
			simultaneous := row > 0 && q.Known != nil && int(q.Known[row-1]) < row
			a.logit = settings.Add(&student, &skills[a.skill], a.correct, simultaneous)
			visit(a)
		}
	}
}

// answerAt returns one of the len(q.In) + 1 answers of a sequence. The last answer has no outcome if it is not predicted.
func answerAt(q *kernels.Sequence, row int, skills int32) (a ratedAnswer, hasOutcome bool) {
	if q.Items != nil {
		a.item = q.Items[row]
	}
	a.isPredicted = row > 0 && q.Right[row-1] != kernels.Unasked
	switch {
	case a.isPredicted:
		a.skill = q.Ask[row-1]
		a.correct = q.Right[row-1] == 1
	case row < len(q.In):
		a.skill = q.In[row] % skills
		a.correct = q.In[row] >= skills
	default:
		return a, false
	}
	return a, true
}
