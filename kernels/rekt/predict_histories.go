package rekt

import (
	"cmp"
	"slices"

	"cohort/kernels"
)

// PredictHistories sets the logits of each history. They have the same bits as if the lane asked each question and added each
// answer to a Memory that it never trims, but the lane computes them in waves. With correctsStudents, that memory observes the
// predictions after the first submission. The sequences must be valid for Engine.Logits.
func (l *Lane) PredictHistories(histories []kernels.History, correctsStudents bool) {
	t := l.t
	order := make([]int, len(histories))
	for k := range order {
		order[k] = k
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(len(histories[b].In), len(histories[a].In)) })
	seqs := make([]kernels.Sequence, len(order))
	for k, at := range order {
		seqs[k] = histories[at].Sequence
	}

	t.gain = 1
	var withItems, withoutItems []logitTerms
	for done := 0; done < len(seqs); done += len(t.wave.seqs) {
		t.wave.plan(t.e.shape, seqs[done:])
		t.memory.Release(0)
		t.takeRows()
		for k := range t.streams {
			t.chooseSources(t.wave.streams[k].of)
			t.drawDropout(placeInput + k)
		}
		t.embed()
		for k := range streams {
			t.forward(k)
		}
		withItems = l.runHeads(byItem, withItems)
		withoutItems = l.runHeads(bySkill, withoutItems)
		for k := range t.wave.seqs {
			first := t.heads.first[k]
			l.correctHistory(&histories[order[done+k]], withItems[first:], withoutItems[first:], correctsStudents)
		}
	}
}

// runHeads returns the terms of each logit of the thread's wave. It reuses the memory of terms.
func (l *Lane) runHeads(ask questionMode, terms []logitTerms) []logitTerms {
	t := l.t
	d := &t.heads
	t.planHeads(ask)
	t.joinWithoutFloors()
	terms = resize(terms, d.count())
	for k := range terms {
		terms[k] = logitTerms{z: d.logits[k]}
	}
	if !t.e.shape.Floor {
		return terms
	}

	f := &t.floors
	t.findFloors()
	t.dotRows(d.count(), d.output.by(t.order), t.e.w.ends.by(d.end), f.forgotten)
	for k := range terms {
		if d.end[k] > 0 {
			terms[k].floor = f.floor[k] + t.e.w.params.b[0]
			terms[k].forgotten = l.defaultForgotten[pauseRows+d.forget[skill][k]] - f.forgotten[k]
		}
	}
	return terms
}

// correctHistory sets the logits of a history from their terms. The student's correction depends on the earlier logits, so it is
// the only part of a prediction that cannot be batched.
func (l *Lane) correctHistory(h *kernels.History, withItems, withoutItems []logitTerms, correctsStudents bool) {
	var errors studentErrors
	correction := float32(0) // as of the start of the submission
	for step := range h.In {
		known := step + 1
		if h.Known != nil {
			known = int(h.Known[step])
		}
		if known == step+1 {
			correction = errors.correction
		}
		logit, uncorrected := withItems[step].corrected(correction)
		h.ByItem[step] = logit + h.ItemCorrections[step]
		h.BySkill[step], _ = withoutItems[step].corrected(correction)
		if correctsStudents && known > 0 && step+1 < len(h.In) {
			right := int(h.In[step+1]) >= l.p.Skills()
			errors.observe(kernels.Sigmoid(uncorrected+h.ItemCorrections[step]), right)
		}
	}
}
