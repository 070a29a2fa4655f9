package vector

import "testing"

// The AVX-512 pairUp matches the portable one. Unlike the other bf16 kernels it needs only plain AVX-512, so most
// hardware can run it.
func TestPairUp_MatchesPortablePath(t *testing.T) {
	if !hasAVX512() {
		t.Skip("this CPU has no AVX-512; a simulator runs the kernel in the tests of bf16")
	}
	src := make([]float32, 96)
	for k := range src {
		src[k] = float32(k)
	}
	for _, halves := range []*[32]uint16{&acrossRows, &alongRow} {
		var got, want [48]float32
		avx512{}.pairUp(&pairArgs{&got[0], &src[0], 64, 3, halves})
		if (portable{}).pairUp(&pairArgs{&want[0], &src[0], 64, 3, halves}); got != want {
			t.Errorf("halves %d: got %x, want %x", *halves, got, want)
		}
	}
}
