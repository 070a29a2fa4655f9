package vector

import (
	"math"
	"unsafe"

	"cohort/kernels"
)

// portable is the reference implementation: one lane at a time.
type portable struct{}

var _ Ops = portable{}

// OffsetPointer returns p advanced by offset bytes.
func OffsetPointer[T any](p *T, offset int) *T { return (*T)(unsafe.Add(unsafe.Pointer(p), offset)) }

const (
	portableColumns = 16 // tile width
	pointerSize     = int(unsafe.Sizeof(uintptr(0)))
)

func (portable) Tile() (rows, columns int) { return 8, portableColumns }

// gatesOf returns the four gates of a row of units; they are stride bytes apart.
func gatesOf(z *float32, stride, units int) (g [kernels.Gates][]float32) {
	for k := range g {
		g[k] = unsafe.Slice(OffsetPointer(z, k*stride), units)
	}
	return g
}

func (o portable) Forward(p *ForwardArgs) {
	o.forward(p)
	for ; p.More > 0; p.More-- {
		movePointers(p.GateRow, &p.Z, &p.Gates)
		movePointers(p.StateRow, &p.Before, &p.C, &p.Tc)
		movePointers(p.HRow, &p.H)
		o.forward(p)
	}
}

// movePointers advances each non-nil pointer by the given number of bytes.
func movePointers(bytes int, pointers ...**float32) {
	for _, p := range pointers {
		if *p != nil {
			*p = OffsetPointer(*p, bytes)
		}
	}
}

func (portable) forward(p *ForwardArgs) {
	z := gatesOf(p.Z, p.Stride, p.N)
	g := gatesOf(p.Gates, p.Stride, p.N)
	c := unsafe.Slice(p.C, p.N)
	tc := unsafe.Slice(p.Tc, p.N)
	h := unsafe.Slice(p.H, p.N)
	for u := range p.N {
		g[0][u] = kernels.Sigmoid(z[0][u])
		g[1][u] = kernels.Sigmoid(z[1][u])
		g[2][u] = kernels.Tanh(z[2][u])
		g[3][u] = kernels.Sigmoid(z[3][u])
		cell := float32(g[0][u] * g[2][u])
		if p.Before != nil {
			cell = kernels.FMA(g[1][u], *OffsetPointer(p.Before, 4*u), cell)
		}
		c[u] = cell
		tc[u] = kernels.Tanh(c[u])
		h[u] = g[3][u] * tc[u]
	}
}

func (o portable) Backward(p *BackwardArgs) {
	o.backward(p)
	for ; p.More > 0; p.More-- {
		movePointers(p.GateRow, &p.Gates)
		movePointers(p.StateRow, &p.Before, &p.Tc, &p.Head, &p.After, &p.Carry)
		o.backward(p)
	}
}

func (portable) backward(p *BackwardArgs) {
	z := gatesOf(p.Gates, p.Stride, p.N)
	fma := kernels.FMA
	for u := range p.N {
		i := z[0][u]
		f := z[1][u]
		g := z[2][u]
		o := z[3][u]
		tc := *OffsetPointer(p.Tc, 4*u)
		dh := *OffsetPointer(p.Head, 4*u)
		carry := float32(0)
		if p.After != nil {
			dh += *OffsetPointer(p.After, 4*u)
			carry = *OffsetPointer(p.Carry, 4*u)
		}
		dc := fma(float32(dh*o), fma(-tc, tc, 1), carry)
		z[3][u] = float32(dh*tc) * fma(-o, o, o)
		z[0][u] = float32(dc*g) * fma(-i, i, i)
		z[1][u] = 0
		if p.Before != nil {
			z[1][u] = float32(dc**OffsetPointer(p.Before, 4*u)) * fma(-f, f, f)
		}
		z[2][u] = float32(dc*i) * fma(-g, g, 1)
		*OffsetPointer(p.Carry, 4*u) = dc * f
	}
}

func (portable) Scale(p *ScaleArgs) {
	dst := unsafe.Slice(p.Dst, p.N)
	src := unsafe.Slice(p.Src, p.N)
	for u, x := range src {
		dst[u] = x * p.Factor
		if p.Keep == nil {
			continue
		}
		dst[u] *= p.Gain
		if *OffsetPointer(p.Keep, u/8)>>(u%8)&1 == 0 {
			dst[u] = 0
		}
	}
}

func (portable) Add(p *AddArgs) {
	dst := unsafe.Slice(p.Dst, p.N)
	a := unsafe.Slice(p.A, p.N)
	b := unsafe.Slice(p.B, p.N)
	for u := range dst {
		dst[u] = a[u] + b[u]
	}
}

func (portable) Positive(p *PositiveArgs) {
	keep := unsafe.Slice(p.Keep, p.N/8)
	for u, x := range unsafe.Slice(p.Src, p.N) {
		if x <= 0 {
			keep[u/8] &^= 1 << (u % 8)
		}
	}
}

func (portable) Keep(p *KeepArgs) {
	dst := unsafe.Slice(p.Dst, p.N*KeepUnits/8)
	clear(dst)
	for n := range p.N * KeepUnits / 4 {
		for w, word := range kernels.Philox([2]uint32{p.Key0, p.Key1}, [4]uint32{p.C0, p.C1, p.C2, uint32(n)}) {
			if word >= p.Least {
				dst[n/2] |= 1 << (n%2*4 + w)
			}
		}
	}
}

func (portable) Fixed(dst []int64, src []float32) bool {
	good := true
	for k, x := range src {
		q, ok := kernels.ToFixed(x)
		good = good && ok
		dst[k] += q
	}
	return good
}

func (portable) Mean(dst []float32, src []int64, scale float64) bool {
	good := true
	for k, q := range src {
		good = good && q < kernels.SumLimit && q > -kernels.SumLimit
		dst[k] = kernels.FromFixed(q, scale)
	}
	return good
}

// lanes is the number of partial sums in Dot.
const lanes = 16

func (portable) Dot(a, b []float32) float32 {
	var lane [lanes]float32
	for k := range a {
		lane[k%lanes] = kernels.FMA(a[k], b[k], lane[k%lanes])
	}
	for n := lanes / 2; n > 0; n /= 2 {
		for l := range n {
			lane[l] += lane[l+n]
		}
	}
	return lane[0]
}

func (portable) Adam(theta, m, v, grad []float32, s *AdamScalars) {
	fma := kernels.FMA
	for k, g := range grad {
		m[k] = flushTiny(fma(s.Beta1, m[k], float32(s.Rest1*g)), 0x1p-100)
		v[k] = flushTiny(fma(s.Beta2, v[k], float32(float32(s.Rest2*g)*g)), 0x1p-120)
		root := float32(float32(math.Sqrt(float64(v[k])))*s.Root) + s.Epsilon
		theta[k] = fma(s.MinusRate, m[k]/root, fma(s.MinusDecay, theta[k], theta[k]))
	}
}

// flushTiny returns +0 if the magnitude of x is below the threshold, and x otherwise, including for NaN. Without it,
// the moments of unused rows would become and stay subnormal, which is slow.
func flushTiny(x, threshold float32) float32 {
	if math.Abs(float64(x)) < float64(threshold) {
		return 0
	}
	return x
}

func (portable) Burn(rounds int) (flop int) {
	var acc [12]float32
	for range rounds {
		for k := range acc {
			acc[k] = kernels.FMA(0.5, acc[k], 1)
		}
	}
	return rounds * len(acc) * 2
}
