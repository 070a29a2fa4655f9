package attempts

import (
	"fmt"
	"slices"
	"testing"
)

// newChunkedCluster returns a cluster whose index is a file. The student "ann" has the even Seqs from 2 to
// 2*sealed.
func newChunkedCluster(t *testing.T, sealed int) *cluster {
	t.Helper()
	c := newCluster(t, t.TempDir())
	c.putKey()
	for k := range sealed {
		c.record("bob", fmt.Sprint(k), true)
		c.record("ann", fmt.Sprint(k), true)
	}
	if err := c.Seal(t.Context()); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestHistory_ReadsAcrossIndexChunksAndUnsealedTail(t *testing.T) {
	const sealed = chunkLength + 5
	c := newChunkedCluster(t, sealed)
	c.record("bob", "tail", true)
	c.record("ann", "tail", true)
	counter := &countingIndex{index: c.index}
	c.index = counter
	h, err := c.readHistory(t.Context(), nil, "ann", nil)
	if err != nil {
		t.Fatal(err)
	}
	for seq := uint64(1); seq <= 2*h.total()+1; seq++ {
		if got, err := h.position(seq); got != (seq-1)/2 || err != nil {
			t.Errorf("Seq %d: got position %d and error %v, want %d", seq, got, err, (seq-1)/2)
		}
	}
	for to := range h.total() + 1 {
		for from := range to {
			counter.read = 0
			got, err := h.entries(from, to)
			if err != nil || uint64(len(got)) != to-from || got[0].Seq != 2*from+2 || got[len(got)-1].Seq != 2*to {
				t.Fatalf("positions %d to %d: got %+v and error %v", from, to, got, err)
			}
			if from >= chunkLength && counter.read > 0 {
				t.Fatalf("positions %d to %d: read %d entries from the index, want none", from, to, counter.read)
			}
		}
	}
}

func TestReadHistory_ExtendsAnEarlierHistory(t *testing.T) {
	c := newChunkedCluster(t, 3)
	c.record("ann", "first", true)
	earlier, err := c.readHistory(t.Context(), nil, "ann", nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, seals := range []bool{false, true} {
		c.record("ann", fmt.Sprint(seals), false)
		if seals {
			if err := c.Seal(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		var read [2][]entry
		for k, base := range []*history{earlier, nil} {
			h, err := c.readHistory(t.Context(), nil, "ann", base)
			if err == nil {
				read[k], err = h.entries(0, h.total())
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if !slices.Equal(read[0], read[1]) || earlier.total() != 4 {
			t.Errorf("sealed %t: got %+v, want %+v, and the earlier history unchanged", seals, read[0], read[1])
		}
	}
}
