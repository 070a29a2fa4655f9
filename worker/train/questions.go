package train

import (
	"context"
	"fmt"
	"slices"

	"cohort/dataplane/table/value"
	"cohort/dkt"
	"cohort/dkt/checkpoint"
	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/kernels/vector"
)

// sumItemErrors returns each item's summed prediction errors, from which its correction is computed. It uses the best
// weights' predictions on the training and validation data. Each member predicts a part of the sequences. It returns
// nil if the model does not read items. It also sets j.correctedValid, if j.correctsValidation is true.
func (j *Job) sumItemErrors(ctx context.Context, st *dkt.State, member dkt.Member, r dkt.Reducer) ([]checkpoint.Question, error) {
	c := j.data
	if c.ItemNames == nil {
		return nil, nil
	}
	sums, err := newItemErrorSums(j.path, c.itemNumbers)
	if err != nil {
		return nil, err
	}
	_, ownTrain := consecutivePart(c.Parts[sequence.Train], member)
	served := j.servingRules().ServedWeights(st.Best)
	if err := j.predictChunks(ctx, served, ownTrain, sums.add); err != nil {
		return nil, fmt.Errorf("cannot compute predictions for the training data: %w", err)
	}
	earlierValid, ownValid := consecutivePart(c.Parts[sequence.Valid], member)
	logits := make([]float32, c.Parts[sequence.Valid].Answers())
	ownLogits := logits[earlierValid.Answers():][:ownValid.Answers()]

	// The validation logits cannot be reused if the best epoch was validated before this task joined or resumed, or with
	// other embeddings for untrained skills.
	if j.validation.Weights == st.BestHash && served == st.Best {
		copy(ownLogits, j.validation.Logits[earlierValid.Answers():])
	} else {
		rest := ownLogits
		keep := func(_ *sequence.Set, z []float32) { rest = rest[copy(rest, z):] }
		if err := j.predictChunks(ctx, served, ownValid, keep); err != nil {
			return nil, fmt.Errorf("cannot compute predictions for the validation data: %w", err)
		}
	}

	if j.correctsValidation {
		if j.correctedValid, err = j.measureCorrected(ctx, sums, logits, r); err != nil {
			return nil, err
		}
	}
	sums.add(ownValid, ownLogits)
	if err := sums.addOtherMembers(ctx, r, labelItemErrors); err != nil {
		return nil, err
	}
	return sums.named(c.ItemNames, c.itemNumbers), nil
}

// measureCorrected returns the validation metrics with item corrections from the training answers only, because the model's own
// corrections have also seen the validation answers. trained has this member's sums of the training answers. ownLogits has this
// member's validation logits, and 0 for the other members' logits. Neither is modified.
func (j *Job) measureCorrected(ctx context.Context, trained *itemErrorSums, ownLogits []float32, r dkt.Reducer) (metric.Binary, error) {
	total := &itemErrorSums{byNumber: slices.Clone(trained.byNumber)}
	if err := total.addOtherMembers(ctx, r, labelTrainedItemErrors); err != nil {
		return metric.Binary{}, err
	}
	logits := slices.Clone(ownLogits)
	if err := dkt.GatherLogits(ctx, logits, r, noEpoch, labelValidLogits); err != nil {
		return metric.Binary{}, err
	}
	c := j.data
	valid := c.Parts[sequence.Valid]
	c.Corrections(checkpoint.Model{Questions: total.named(c.ItemNames, c.itemNumbers)}).Apply(valid, logits)
	measured, err := metric.ComputeOn(j.useThreads(valid.Len()), logits, valid.Right())
	if err != nil {
		return metric.Binary{}, fmt.Errorf("cannot compute the validation metrics: %w", err)
	}
	return measured, nil
}

// predictChunks predicts a set with the weights p, and calls use with each chunk and its logits, while they are still in the
// CPU cache.
func (j *Job) predictChunks(ctx context.Context, p *kernels.Params, set *sequence.Set, use func(*sequence.Set, []float32)) error {
	for chunk := range set.Chunks() {
		if err := ctx.Err(); err != nil {
			return err
		}
		expanded := &sequence.Set{Seqs: chunk.SequencesOn(j.useThreads(chunk.Len()))}
		logits, err := dkt.Predict(j.engine, p, expanded)
		if err != nil {
			return err
		}
		use(expanded, logits)
	}
	return nil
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

// named returns the sums of the named items that have predicted answers. numbers[k] is the number of names[k].
func (s *itemErrorSums) named(names []string, numbers []int32) (items []checkpoint.Question) {
	for k, name := range names {
		item := s.byNumber[numbers[k]]
		// Number 0 is the unnamed item. An item without predicted answers has no variance.
		if numbers[k] != 0 && item.Variance > 0 {
			item.Item = name
			items = append(items, item)
		}
	}
	return items
}

// add adds the logits of the predicted answers of a set.
func (s *itemErrorSums) add(set *sequence.Set, logits []float32) {
	for _, seq := range set.All() {
		answers := seq.Answers()
		s.p = append(s.p[:0], logits[:answers]...)
		logits = logits[answers:]

		// Convert the logits to probabilities. Padding to whole vectors avoids the slower scalar path.
		padding := vector.ScoreUnits - answers%vector.ScoreUnits
		s.p = append(s.p, make([]float32, padding)...)
		s.sigmoids.Apply(s.ops, s.p)

		predicted := 0
		for t, right := range seq.Right {
			if right != kernels.Unasked {
				item := seq.Items[t+1] // step t predicts the answer in row t+1
				s.byNumber[item].AddProbability(s.p[predicted], right == 1)
				predicted++
			}
		}
	}
}

// addOtherMembers adds the sums of the other members.
func (s *itemErrorSums) addOtherMembers(ctx context.Context, r dkt.Reducer, label uint32) error {
	v := make([]int64, 0, 2*len(s.byNumber))
	for _, q := range s.byNumber {
		v = append(v, q.Excess, q.Variance)
	}
	if err := r.Reduce(ctx, noEpoch, label, v); err != nil {
		return err
	}
	for k := range s.byNumber {
		s.byNumber[k].Excess = v[2*k]
		s.byNumber[k].Variance = v[2*k+1]
	}
	return nil
}

// longestPause returns the longest time from an answer to the next question of the same sequence, in milliseconds. It
// skips answers whose time is unknown (0), and returns 0 if there are no timestamps.
func longestPause(set *sequence.Set) (longest int64) {
	for _, seq := range set.All() {
		if seq.Answered == nil {
			return 0
		}
		for t := range seq.Answered {
			if t > 0 && seq.Answered[t-1] > 0 {
				longest = max(longest, seq.Asked[t]-seq.Answered[t-1])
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
	modelItems := make([]string, len(m.Questions))
	for k := range m.Questions {
		modelItems[k] = m.Questions[k].Item
	}
	vocabulary := value.NewVocabulary(modelItems)

	corrections := Corrections{}
	for k, name := range names {
		index, ok := vocabulary.Find(name)
		if ok && numbers[k] != 0 {
			corrections[numbers[k]] = m.Questions[index].Correction()
		}
	}
	return corrections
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
	predicted := 0
	for _, seq := range set.All() {
		for t, right := range seq.Right {
			if right != kernels.Unasked {
				item := seq.Items[t+1] // step t predicts the answer in row t+1
				logits[predicted] += c[item]
				predicted++
			}
		}
	}
}
