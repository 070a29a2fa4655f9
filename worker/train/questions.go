package train

import (
	"context"
	"fmt"
	"math"

	"cohort/dataplane/table/value"
	"cohort/dkt"
	"cohort/dkt/checkpoint"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/kernels/vector"
)

// sumItemErrors returns each item's summed prediction errors, from which its correction is computed. It uses the best
// weights' predictions on the training and validation data. Each member predicts a part of the sequences.
func (j *Job) sumItemErrors(ctx context.Context, st *dkt.State, member dkt.Member, r dkt.Reducer) ([]checkpoint.Question, error) {
	c := j.data
	if c.ItemNames == nil {
		return nil, nil
	}
	sums, err := newItemErrorSums(j.path, c.itemNumbers)
	if err != nil {
		return nil, err
	}
	_, trained := consecutivePart(c.Parts[sequence.Train], member)
	unpredicted := []*sequence.Set{trained}
	served := j.servingRules().ServedWeights(st.Best)
	earlier, valid := consecutivePart(c.Parts[sequence.Valid], member)
	if j.validation.Weights == st.BestHash && served == st.Best {
		sums.add(valid, j.validation.Logits[earlier.Answers():])
	} else { // the best epoch was validated before this task joined or resumed, or with other embeddings for untrained skills
		unpredicted = append(unpredicted, valid)
	}
	for _, set := range unpredicted {
		if err := sums.predict(ctx, j.engine, served, set); err != nil {
			return nil, fmt.Errorf("cannot compute predictions for the training data: %w", err)
		}
	}
	if err := sums.addOtherMembers(ctx, r); err != nil {
		return nil, err
	}
	var all []checkpoint.Question
	for k, name := range c.ItemNames {
		if q := sums.byNumber[c.itemNumbers[k]]; c.itemNumbers[k] != 0 && q.Variance > 0 {
			q.Item = name
			all = append(all, q)
		}
	}
	return all, nil
}

// consecutivePart divides sequences into consecutive parts, and returns the sequences before a member's part and the part
// itself. The sequences are sorted by masked student ID, so all parts have about the same number of answers.
func consecutivePart(set *sequence.Set, member dkt.Member) (earlier, own *sequence.Set) {
	from := set.Len() * member.Rank / member.Size
	end := set.Len() * (member.Rank + 1) / member.Size
	return set.Slice(0, from), set.Slice(from, end)
}

// itemErrorSums sums the prediction errors per item. The sums are in fixed point, so that they do not depend on the
// order of the answers.
type itemErrorSums struct {
	byNumber []checkpoint.Question // indexed by the item's number in sequences
	ops      vector.Ops
	sigmoids vector.Sigmoids
	p        []float32 // P(correct) for each answer of the current sequence
}

// newItemErrorSums returns empty sums for the items with the given numbers.
func newItemErrorSums(path vector.Path, numbers []int32) (*itemErrorSums, error) {
	ops, err := vector.OpsOf(path)
	if err != nil {
		return nil, fmt.Errorf("kernels: %w", err)
	}
	largest := int32(0)
	for _, n := range numbers {
		largest = max(largest, n)
	}
	return &itemErrorSums{byNumber: make([]checkpoint.Question, largest+1), ops: ops}, nil
}

// predict predicts a set with the weights p, and adds the predictions to the sums. It works in chunks, so that the logits
// are still in the CPU cache when they are summed.
func (s *itemErrorSums) predict(ctx context.Context, e dkt.Predictor, p *kernels.Params, set *sequence.Set) error {
	for chunk := range set.Chunks() {
		if err := ctx.Err(); err != nil {
			return err
		}
		expanded := &sequence.Set{Seqs: chunk.Sequences()}
		logits, err := dkt.Predict(e, p, expanded)
		if err != nil {
			return err
		}
		s.add(expanded, logits)
	}
	return nil
}

// add adds the logits of the predicted answers of a set.
func (s *itemErrorSums) add(set *sequence.Set, logits []float32) {
	for _, q := range set.All() {
		answers := q.Answers()
		s.p = append(s.p[:0], logits[:answers]...)
		logits = logits[answers:]
		s.p = append(s.p, make([]float32, vector.ScoreUnits-answers%vector.ScoreUnits)...) // pad to whole vectors, which avoids the slower scalar path
		s.sigmoids.Apply(s.ops, s.p)
		k := 0
		for t, right := range q.Right {
			if right != kernels.Unasked {
				s.byNumber[q.Items[t+1]].AddProbability(s.p[k], right == 1)
				k++
			}
		}
	}
}

// addOtherMembers adds the sums of the other members.
func (s *itemErrorSums) addOtherMembers(ctx context.Context, r dkt.Reducer) error {
	v := make([]int64, 0, 2*len(s.byNumber))
	for _, q := range s.byNumber {
		v = append(v, q.Excess, q.Variance)
	}
	if err := r.Reduce(ctx, math.MaxUint32, 2, v); err != nil {
		return err
	}
	for k := range s.byNumber {
		s.byNumber[k].Excess = v[2*k]
		s.byNumber[k].Variance = v[2*k+1]
	}
	return nil
}

// longestPause returns the longest time between two consecutive answers of a sequence, in milliseconds, or 0 if there
// are no timestamps.
func longestPause(set *sequence.Set) (longest int64) {
	for _, q := range set.All() {
		if q.Answered == nil {
			return 0
		}
		for t := range q.Answered {
			if t > 0 && q.Answered[t-1] > 0 {
				longest = max(longest, q.Asked[t]-q.Answered[t-1])
			}
		}
	}
	return longest
}

// Corrections maps an item's number in sequences to the offset that is added to its logits.
type Corrections map[int32]float32

// CorrectionsOf returns the corrections of a model. names lists the data's items, and numbers[k] is the number by which
// sequences refer to names[k].
func CorrectionsOf(m checkpoint.Model, names []string, numbers []int32) Corrections {
	known := make([]string, len(m.Questions))
	for k := range m.Questions {
		known[k] = m.Questions[k].Item
	}
	all := Corrections{}
	vocabulary := value.NewVocabulary(known)
	for k, name := range names {
		if at, ok := vocabulary.Find(name); ok && numbers[k] != 0 {
			all[numbers[k]] = m.Questions[at].Correction()
		}
	}
	return all
}

// Corrections returns the corrections of a model for the sequences of the corpus.
func (c *Corpus) Corrections(m checkpoint.Model) Corrections {
	return CorrectionsOf(m, c.ItemNames, c.itemNumbers)
}

// Apply adds the corrections to the logits of the set's predicted answers in sequence order.
func (c Corrections) Apply(set *sequence.Set, logits []float32) {
	if len(c) == 0 {
		return
	}
	k := 0
	for _, q := range set.All() {
		for t, right := range q.Right {
			if right != kernels.Unasked {
				logits[k] += c[q.Items[t+1]]
				k++
			}
		}
	}
}
