package cpu

import (
	"cohort/kernels"
	"cohort/kernels/vector"
)

// scores holds one value per cell of a tick, padded to whole vectors.
type scores [(slots + vector.ScoreUnits - 1) / vector.ScoreUnits * vector.ScoreUnits]float32

// heads holds the inputs and outputs of Score for one tick.
type heads struct{ logit, right, loss, slope scores }

// computeHeads runs the output layer (the head) on the cells of a tick. It computes the logits and, in training, the
// losses, their derivatives dz and the head's gradients.
func (t *thread) computeHeads(k tick) error {
	d := &t.e.d
	w := &t.wave
	h := &t.heads
	outputs := t.topOutput
	if t.drop.Rate == 0 {
		outputs = t.state[d.Layers-1].h[k.first*d.hq:]
	}
	for n, c := range w.cells[k.first:k.end] {
		s := &w.seqs[c.seq]
		head, bias := t.e.w.headRow(d, s.Ask[c.step])
		h.logit[n] = t.e.ops.Dot(outputs[n*d.hq:][:d.hp], head) + bias
		if t.logits != nil {
			t.logits[w.index[c.seq]][c.step] = h.logit[n]
		} else {
			h.right[n] = float32(s.Right[c.step])
		}
	}
	if t.logits != nil {
		return nil
	}
	t.scores = vector.ScoreArgs{Z: &h.logit[0], Right: &h.right[0], Loss: &h.loss[0], Slope: &h.slope[0], N: len(h.logit)}
	t.e.ops.Score(&t.scores)
	for n, c := range w.cells[k.first:k.end] {
		s := &w.seqs[c.seq]
		dz := t.dz[k.first+n:][:1]
		if s.Right[c.step] == kernels.Unasked {
			dz[0] = 0
			continue
		}
		q, ok := kernels.ToFixed(h.loss[n])
		if !ok || !kernels.Finite(h.logit[n]) {
			return &kernels.NonFiniteError{Tensor: "logit", Sequence: s.ID, Step: int(c.step)}
		}
		t.sums.counts[kernels.CountLoss] += q
		t.sums.counts[kernels.CountAnswers]++
		dz[0] = h.slope[n]
		if !t.addHeadGradient(s.Ask[c.step], outputs[n*d.hq:], dz) {
			return &kernels.NonFiniteError{Tensor: "Wout", Sequence: s.ID, Step: int(c.step)}
		}
	}
	return nil
}

// addHeadGradient adds one answer's gradients of the head's weights (dz·hd) and bias (dz) to the sums. ask is the
// question id, hd is the top layer's h after dropout, and dz is the derivative of the loss. It returns false if a value
// is out of range.
func (t *thread) addHeadGradient(ask int32, hd, dz []float32) bool {
	d := &t.e.d
	t.scales = vector.ScaleArgs{Dst: &t.scaled[0], Src: &hd[0], N: d.hp, Factor: dz[0]}
	t.e.ops.Scale(&t.scales)
	t.scaled[d.hp] = dz[0]
	return vector.AddGradients(t.e.ops, zeroedRow(&t.sums.head, ask), t.scaled)
}
