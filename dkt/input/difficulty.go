package input

import (
	"slices"

	"cohort/dataplane"
	"cohort/kernels"
)

// Proportion is a Fit that estimates an item's difficulty as the logit of its fraction of wrong answers, smoothed by
// adding half an answer to each outcome.
func Proportion(a Answers, trains func(student string) bool) map[string]dataplane.Difficulty {
	right := make([]int64, len(a.Items))
	answers := make([]int64, len(a.Items))
	for h := range a.selected(trains) {
		for k, item := range h.Item {
			right[item] += int64(h.Correct[k])
			answers[item]++
		}
	}
	all := map[string]dataplane.Difficulty{}
	for k, name := range a.Items {
		if n := answers[k]; n > 0 {
			value := kernels.Log((float64(n-right[k]) + 0.5) / (float64(right[k]) + 0.5))
			all[name] = dataplane.Difficulty{Value: value, Answers: n}
		}
	}
	return all
}

// selected yields the students for whom trains returns true.
func (a Answers) selected(trains func(student string) bool) func(yield func(*dataplane.Answered) bool) {
	return func(yield func(*dataplane.Answered) bool) {
		for k := range a.Students {
			if trains(a.Students[k].Student) && !yield(&a.Students[k]) {
				return
			}
		}
	}
}

// difficultyView holds the item and skill difficulties estimated from a subset of the students.
type difficultyView struct {
	items map[string]dataplane.Difficulty
	means []float64 // per skill, the mean item difficulty, weighted by number of answers
}

// fitView estimates the difficulties from the students for whom trains returns true. A skill without answers gets the
// mean difficulty over all skills' answers.
func (o Options) fitView(a Answers, skills int, trains func(student string) bool) difficultyView {
	v := difficultyView{items: o.Fit(a, trains), means: make([]float64, skills)}
	count := make([]int64, skills)
	sum := 0.0
	all := int64(0)
	for h := range a.selected(trains) {
		for k, skill := range h.Skill {
			value := v.items[a.Items[h.Item[k]]].Value
			v.means[skill] += value
			count[skill]++
			sum += value
			all++
		}
	}
	for k, n := range count {
		if n > 0 {
			v.means[k] /= float64(n)
		} else {
			v.means[k] = sum / float64(max(all, 1))
		}
	}
	return v
}

// addLevels assigns a level to each answer. For a training student, the difficulties are fitted to the training
// students of the other folds. For any other student, they are fitted to all training students. The level bounds are
// quantiles of the values of the training answers.
func (f *Fitted) addLevels(a Answers, skills int, o Options) error {
	if !slices.ContainsFunc(a.Items, func(item string) bool { return item != "" }) {
		return &MissingError{Difficulty, "the events name no items: set data.columns.item"}
	}
	whole := o.fitView(a, skills, o.Trains)
	parts := make([]difficultyView, max(o.Folds, 1))
	for k := range parts {
		parts[k] = o.fitView(a, skills, func(student string) bool {
			return o.Trains(student) && (len(parts) == 1 || dataplane.StudentShard(student, len(parts)) != k)
		})
	}
	values := make([][]float64, len(a.Students))
	var trainValues []float64
	for s, h := range a.Students {
		v := whole
		trains := o.Trains(h.Student)
		if trains {
			v = parts[dataplane.StudentShard(h.Student, len(parts))]
		}
		for k, skill := range h.Skill {
			values[s] = append(values[s], shrunkDifficulty(v.items[a.Items[h.Item[k]]], v.means[skill], o.Pull))
		}
		if trains {
			trainValues = append(trainValues, values[s]...)
		}
	}
	f.Items = whole.items
	f.Inputs.Means = whole.means
	f.Inputs.Pull = o.Pull
	f.Inputs.Levels = quantileBounds(trainValues, o.Levels)
	for s := range a.Students {
		h := &a.Students[s]
		h.Level = make([]uint8, len(h.Skill))
		for k, v := range values[s] {
			h.Level[k] = levelOf(f.Inputs.Levels, v)
		}
	}
	return nil
}

// quantileBounds returns the bounds that divide values into parts of equal size, as far as ties
// allow. A value at a bound belongs to the part above it. values is sorted in place.
func quantileBounds[T int32 | float64](values []T, parts int) []T {
	cuts := []T{}
	if len(values) == 0 {
		return cuts
	}
	slices.Sort(values)
	last := values[0]
	for k := 1; k < parts; k++ {
		if v := values[k*len(values)/parts]; v > last {
			cuts = append(cuts, v)
			last = v
		}
	}
	return cuts
}
