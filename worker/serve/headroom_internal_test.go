package serve

import "testing"

func TestHeadroomFor_ShrinksWithLittleMemory(t *testing.T) {
	for memoryMB, want := range map[int64]int64{0: 128 << 20, 512: 16 << 20, 4096: 128 << 20, 1 << 20: 128 << 20} {
		if got := headroomFor(memoryMB); got != want {
			t.Errorf("%d MiB: got %d bytes, want %d", memoryMB, got, want)
		}
	}
}
