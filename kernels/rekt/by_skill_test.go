package rekt

import (
	"reflect"
	"testing"

	"cohort/kernels"
)

func TestLogitsAndBySkill_MatchesSeparateCalls(t *testing.T) {
	base := NewShape(9, 12, 32)
	for _, s := range []kernels.Shape{base, clocked(base, OneClock), clocked(base, TwoClocks), floored(base)} {
		seqs, e := withClocks(drawn(s, 60, 60)), open(t, s, Options{Threads: 2})
		ok(t, e.Load(begun(s, 5)))
		var z [4][][]float32
		for k := range z {
			for _, q := range seqs {
				z[k] = append(z[k], make([]float32, len(q.In)))
			}
		}
		ok(t, e.LogitsAndBySkill(seqs, z[0], z[1]))
		ok(t, e.Logits(seqs, z[2]))
		e.HideItems(true)
		ok(t, e.Logits(seqs, z[3]))
		if !reflect.DeepEqual(z[:2], z[2:]) {
			t.Errorf("shape %+v: the logits of one call differ from those of two calls", s)
		}
	}
}
