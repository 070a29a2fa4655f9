package train

import (
	"fmt"

	"cohort/dataplane/table/value"
	"cohort/dkt"
	"cohort/dkt/checkpoint"
	"cohort/dkt/sequence"
	"cohort/kernels"
)

// clockRules is the first version of the train and trial stages whose models correct their predictions of each question.
const clockRules = 3

// sumQuestions returns how the model's predictions of each question went in training and validation. The sums are in
// fixed point, so that they do not depend on the order of the answers.
func sumQuestions(e dkt.Predictor, p *kernels.Params, c *Corpus) ([]checkpoint.Question, error) {
	if c.ItemNames == nil {
		return nil, nil
	}
	most := int32(0)
	for _, n := range c.numbers {
		most = max(most, n)
	}
	byNumber := make([]checkpoint.Question, most+1)
	for _, part := range []sequence.Part{sequence.Train, sequence.Valid} {
		set := c.Parts[part]
		z, err := dkt.Predict(e, p, set)
		if err != nil {
			return nil, fmt.Errorf("cannot compute predictions for the training data: %w", err)
		}
		k := 0
		for n := range set.Seqs {
			q := &set.Seqs[n]
			for t, right := range q.Right {
				if right == kernels.Unasked {
					continue
				}
				byNumber[q.Items[t+1]].Add(z[k], right == 1)
				k++
			}
		}
	}
	var all []checkpoint.Question
	for k, name := range c.ItemNames {
		if q := byNumber[c.numbers[k]]; c.numbers[k] != 0 && q.Variance > 0 {
			q.Item = name
			all = append(all, q)
		}
	}
	return all, nil
}

// longestPause returns the longest time between two answers of a sequence, in milliseconds; 0: no times are known.
func longestPause(set *sequence.Set) (longest int64) {
	for k := range set.Seqs {
		q := &set.Seqs[k]
		for t := range q.Answered {
			if t > 0 && q.Answered[t-1] > 0 {
				longest = max(longest, q.Asked[t]-q.Answered[t-1])
			}
		}
	}
	return longest
}

// Corrections are what is added to the logits of questions, by the numbers that their items have in sequences.
type Corrections map[int32]float32

// CorrectionsOf returns the corrections of a model. numbers has the number of each item in sequences, by its index in
// names.
func CorrectionsOf(m checkpoint.Model, names []string, numbers []int32) Corrections {
	known := make([]string, len(m.Questions))
	for k := range m.Questions {
		known[k] = m.Questions[k].Item
	}
	all, vocabulary := Corrections{}, value.NewVocabulary(known)
	for k, name := range names {
		if at, ok := vocabulary.Find(name); ok && numbers[k] != 0 {
			all[numbers[k]] = m.Questions[at].Correction()
		}
	}
	return all
}

// Corrections returns the corrections of a model for the sequences of the corpus.
func (c *Corpus) Corrections(m checkpoint.Model) Corrections {
	return CorrectionsOf(m, c.ItemNames, c.numbers)
}

// Apply adds the corrections to the logits of a set's predicted answers, which are in the order of its sequences.
func (c Corrections) Apply(set *sequence.Set, z []float32) {
	if len(c) == 0 {
		return
	}
	k := 0
	for n := range set.Seqs {
		q := &set.Seqs[n]
		for t, right := range q.Right {
			if right != kernels.Unasked {
				z[k] += c[q.Items[t+1]]
				k++
			}
		}
	}
}
