package baseline

import (
	"slices"

	"cohort/kernels"
)

// answerCounts summarises the answers so far on a skill or an item.
type answerCounts struct {
	outcomes [2]int32 // numbers of wrong and correct answers
	last     int32    // last outcome: 0 for none, 1 for wrong, 2 for correct
}

// add counts an answer. outcome is 0 or 1, and is used as an index because a branch on it would be unpredictable.
func (c *answerCounts) add(outcome int32) {
	c.outcomes[outcome]++
	c.last = outcome + 1
}

// fractionCorrect returns the fraction of correct answers, with add-one smoothing.
func (c *answerCounts) fractionCorrect() float64 {
	return float64(c.outcomes[1]+1) / float64(c.outcomes[0]+c.outcomes[1]+2)
}

// maxFeatures is the maximum number of features of an answer.
const maxFeatures = 15

// walk computes the features of a sequence's answers one after another. Between sequences, all counts are 0.
type walk struct {
	o      Options
	all    answerCounts
	skills []answerCounts
	items  []answerCounts // indexed by item number; entry 0, which means no item, is unused
	logs   []float64      // lookup table: logs[n] is log(1 + n)
	x      [maxFeatures]feature
}

func newWalk(o Options) *walk {
	return &walk{o: o, skills: make([]answerCounts, o.Skills)}
}

// grow makes the tables large enough for a sequence.
func (w *walk) grow(s *kernels.Sequence) {
	for len(w.logs) <= len(s.In) {
		w.logs = append(w.logs, kernels.Log(float64(len(w.logs)+1)))
	}
	if len(s.Items) == 0 {
		return
	}
	if missing := int(slices.Max(s.Items)) + 1 - len(w.items); missing > 0 {
		w.items = append(w.items, make([]answerCounts, missing)...)
	}
}

// eachStep calls visit for each step of s with the features of the step's question. The features are valid only until
// visit returns.
func (w *walk) eachStep(s *kernels.Sequence, visit func(t int, x []feature)) {
	w.grow(s)
	next := 0 // next answer to count
	for t := range s.In {
		known := t + 1
		item := int32(0)
		if s.Known != nil {
			known = int(s.Known[t])
		}
		for ; next < known; next++ {
			w.count(s, next)
		}
		if s.Items != nil {
			item = s.Items[t+1]
		}
		visit(t, w.features(int(s.Ask[t]), item))
	}
	w.reset(s)
}

// decode returns the skill and the outcome, 0 or 1, of an element of Sequence.In.
func (w *walk) decode(interaction int32) (skill, outcome int32) {
	skills := int32(w.o.Skills)
	if interaction >= skills {
		outcome = 1
	}
	skill = interaction - outcome*skills
	if skill >= skills { // the id may also encode a difficulty level or a response-time bin
		skill %= skills
	}
	return skill, outcome
}

// count adds answer t of s to the overall, skill and item counts.
func (w *walk) count(s *kernels.Sequence, t int) {
	skill, outcome := w.decode(s.In[t])
	w.all.add(outcome)
	w.skills[skill].add(outcome)
	if s.Items != nil {
		w.items[s.Items[t]].add(outcome)
	}
}

// reset zeroes the counts that s has touched, so its cost does not depend on the total numbers of skills and items.
func (w *walk) reset(s *kernels.Sequence) {
	w.all = answerCounts{}
	for _, interaction := range s.In {
		skill, _ := w.decode(interaction)
		w.skills[skill] = answerCounts{}
	}
	for _, item := range s.Items {
		w.items[item] = answerCounts{}
	}
}

// logCounts returns log(1 + n) of the numbers of right and wrong answers.
func (w *walk) logCounts(c *answerCounts) (right, wrong float64) {
	return w.logs[c.outcomes[1]], w.logs[c.outcomes[0]]
}

// features returns the features for predicting the next answer, which is on the given skill and item.
func (w *walk) features(skill int, item int32) []feature {
	k := &w.skills[skill]
	own := shared + 3*skill
	right, wrong := w.logCounts(k)
	anyRight, anyWrong := w.logCounts(&w.all)
	x := append(w.x[:0],
		feature{bias, 1}, feature{skillRight, right}, feature{skillWrong, wrong},
		feature{allRight, anyRight}, feature{allWrong, anyWrong},
		feature{allShare, w.all.fractionCorrect()}, feature{skillShare, k.fractionCorrect()},
		feature{own, 1}, feature{own + 1, right}, feature{own + 2, wrong})
	if k.last > 0 {
		x = append(x, feature{skillLast + int(k.last) - 1, 1})
	}
	if item == 0 {
		return x
	}
	if i := &w.items[item]; i.last > 0 {
		right, wrong := w.logCounts(i)
		x = append(x, feature{itemRight, right}, feature{itemWrong, wrong}, feature{itemLast + int(i.last) - 1, 1})
	}
	if int(item) <= w.o.Items {
		x = append(x, feature{shared + 3*w.o.Skills + int(item), 1})
	}
	return x
}
