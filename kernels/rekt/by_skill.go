package rekt

import "cohort/kernels"

// LogitsAndBySkill is like Logits, and also sets bySkill to what Logits computes after HideItems(true). It is faster than two calls,
// because hiding the items changes only the heads.
func (e *Engine) LogitsAndBySkill(seqs []kernels.Sequence, z, bySkill [][]float32) error {
	if err := e.checker.Room(seqs, bySkill); err != nil {
		return err
	}
	e.bySkill = bySkill
	defer func() { e.bySkill = nil }()
	if err := e.Logits(seqs, z); err != nil {
		return err
	}
	return e.checker.Logits(seqs, bySkill)
}

// predictBySkill computes the wave's heads again with hidden items, and writes their logits to the engine's bySkill.
func (t *thread) predictBySkill() {
	w := &t.wave
	if t.e.bySkill == nil || len(w.asked) == 0 {
		return
	}
	for n := range w.asked {
		q := &w.asked[n]
		q.hidden, q.row, q.itemGap, q.waits[item] = true, 0, unknownItem, 0 // as addAsked does
	}
	t.readAsked()
	t.drawDropout() // join has cleared the bits of the units that the relu made 0
	t.join()
	for n := range w.asked {
		q := &w.asked[n]
		t.e.bySkill[w.index[q.sequence]][q.step] = t.heads.logits[n]
	}
}
