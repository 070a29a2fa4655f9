package capacity

import (
	"slices"
	"testing"
)

func TestTrim_KeepsElementsWithLittleUnusedCapacity(t *testing.T) {
	t.Parallel()
	var grown []int
	for n := 1; n < 600; n++ {
		grown = append(grown, n)
		if got := Trim(grown); !slices.Equal(got, grown) || cap(got) > n+n/3+1 {
			t.Fatalf("got %v with a capacity of %d, want 1 to %d with at most a third more", got, cap(got), n)
		}
	}
}
