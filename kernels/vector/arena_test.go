package vector

import (
	"slices"
	"testing"
	"unsafe"
)

func TestArena_KeepsEarlierMemoryWhenItGrows(t *testing.T) {
	var a Arena
	for _, n := range []int{3, 3, hugePage, 100} {
		a.Release(0)
		kept := Take[int64](&a, 5)
		copy(kept, []int64{1, 2, 3, 4, 5})
		position := a.Used()
		for range 2 {
			a.Release(position)
			v := Take[float32](&a, n)
			if offset := uintptr(unsafe.Pointer(&v[0])) % cacheLine; len(v) != n || offset != 0 {
				t.Fatalf("got %d entries at offset %d of a cache line, want %d at 0", len(v), offset, n)
			}
			clear(v)
		}
		if want := []int64{1, 2, 3, 4, 5}; !slices.Equal(kept, want) {
			t.Errorf("after taking %d entries, the earlier ones are %v, want %v", n, kept, want)
		}
	}
	if got := testing.AllocsPerRun(1, func() { a.Release(0); Take[float32](&a, hugePage) }); got != 0 {
		t.Errorf("got %g allocations for a size that was taken before, want 0", got)
	}
}

func TestAllocateHuge_BeginsAtAHugePage(t *testing.T) {
	for n, boundary := range map[int]uintptr{5: cacheLine, hugePage/4 - 1: cacheLine, hugePage / 4: hugePage, hugePage/4 + 1: hugePage} {
		v := AllocateHuge[float32](n)
		if offset := uintptr(unsafe.Pointer(&v[0])) % boundary; len(v) != n || cap(v) != n || offset != 0 {
			t.Errorf("got length %d, capacity %d and offset %d, want %d entries at a multiple of %d bytes", len(v), cap(v), offset, n, boundary)
		}
	}
}
