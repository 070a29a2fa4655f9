package vector

import sys "golang.org/x/sys/cpu"

func hasAVX2() bool { return sys.X86.HasAVX2 && sys.X86.HasFMA && sys.X86.HasBMI1 && sys.X86.HasBMI2 }

func hasAVX512() bool {
	return hasAVX2() && sys.X86.HasAVX512F && sys.X86.HasAVX512DQ && sys.X86.HasAVX512BW && sys.X86.HasAVX512VL
}

// avx2 runs the generated 8-lane kernels. The portable path handles the remainder of a row and the operations that have
// no kernel.
type avx2 struct{ portable }

// avx512 runs the 16-lane kernels, and the 8-lane kernels for a remainder of 8 units.
type avx512 struct{ avx2 }

var _, _ Ops = avx2{}, avx512{}

// The assembly kernels count N in loop iterations, so these methods convert it first.
func (avx2) Forward(p *ForwardArgs)   { p.N /= 8; avx2Forward(p) }
func (avx2) Backward(p *BackwardArgs) { p.N /= 8; avx2Backward(p) }
func (avx2) Scale(p *ScaleArgs)       { p.N /= 8; avx2Scale(p) }
func (avx2) Add(p *AddArgs)           { p.N /= 8; avx2Add(p) }
func (avx2) Positive(p *PositiveArgs) { p.N /= 8; avx2Positive(p) }
func (avx2) Keep(p *KeepArgs)         { p.N *= 2; avx2Keep(p) }

func (o avx2) Fixed(dst []int64, src []float32) bool {
	whole := len(src) &^ 3
	good := true
	if whole > 0 {
		p := fixedArgs{dst: &dst[0], src: &src[0], n: whole / 4}
		avx2Fixed(&p)
		good = fitsFixedPoint(p.worst)
	}
	if whole == len(src) {
		return good
	}
	return o.portable.Fixed(dst[whole:], src[whole:]) && good
}

func (o avx2) Mean(dst []float32, src []int64, scale float64) bool {
	whole := len(src) &^ 3
	good := true
	if whole > 0 {
		p := meanArgs{dst: &dst[0], src: &src[0], n: whole / 4, scale: scale}
		avx2Mean(&p)
		good = p.union>>53 == 0
	}
	return o.portable.Mean(dst[whole:], src[whole:], scale) && good
}

// Dot uses the kernel if the length is a multiple of 8, as it is for the engine's padded rows.
func (o avx2) Dot(a, b []float32) float32 {
	if len(a) == 0 || len(a)%8 != 0 {
		return o.portable.Dot(a, b)
	}
	p := dotArgs{a: &a[0], b: &b[0], n: len(a) / 8}
	avx2Dot(&p)
	return p.out
}

func (o avx2) Adam(theta, m, v, grad []float32, s *AdamScalars) {
	whole := len(grad) &^ 7
	if whole > 0 {
		avx2Adam(&adamArgs{theta: &theta[0], m: &m[0], v: &v[0], grad: &grad[0], n: whole / 8, s: *s})
	}
	o.portable.Adam(theta[whole:], m[whole:], v[whole:], grad[whole:], s)
}

// activate applies the kernels' sigmoid or tanh to x, so that tests can compare it with the
// portable functions. The length of x is a multiple of 8.
func (avx2) activate(p *activateArgs) { p.n /= 8; avx2Activate(p) }

func (avx2) Burn(rounds int) (flop int) {
	avx2Burn(&burnArgs{rounds})
	return rounds * 12 * 8 * 2
}
