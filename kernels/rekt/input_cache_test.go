package rekt

import "testing"

func TestCacheInputs_SeparatesAnswersThatShareASlot(t *testing.T) {
	predictor, err := NewPredictor(begun(NewShape(9, 12, 32), 5), "")
	ok(t, err)
	plain := NewLane(predictor)
	cached := NewLane(predictor)
	cached.CacheInputs()
	cached.inputs.keys = cached.inputs.keys[:5]

	var plainMemory, cachedMemory Memory
	for k := range int64(400) {
		a := Answer{Skill: k%7 - 1, Item: k%5 - 1, Right: k%3 == 0}
		plain.Add(&plainMemory, a)
		cached.Add(&cachedMemory, a)
		if got, want := cached.Ask(&cachedMemory, a), plain.Ask(&plainMemory, a); got != want {
			t.Fatalf("after answer %d: got %g, want %g", k, got, want)
		}
	}
}
