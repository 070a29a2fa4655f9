package vector

import (
	"math"
	"unsafe"

	"cohort/kernels"
)

// pairOps are the primitives of a path that has an instruction for pairs of bf16. A pair occupies one float32 and holds
// the operands of two consecutive terms of a dot product. The upper half is added first.
type pairOps interface {
	pairUp(p *pairArgs)
	pairProduct(p *ProductArgs)
	pairOuter(p *outerArgs) bool
}

// pairArgs are the arguments of pairUp, which packs 2n registers of rounded floats into n registers of pairs. Registers
// are step bytes apart in both src and dst, which may alias. halves is the permutation that selects 16-bit words from
// two source registers.
type pairArgs struct {
	dst, src *float32
	step, n  int
	halves   *[32]uint16
}

// Values of pairArgs.halves.
var acrossRows, alongRow = func() (across, along [32]uint16) { //nolint:gochecknoglobals // constant tables
	for lane := range uint16(16) {
		// The same lane of both registers.
		across[2*lane+1] = 2*lane + 1
		across[2*lane] = 32 + 2*lane + 1
		// Adjacent lanes.
		along[2*lane+1] = 4*lane + 1
		along[2*lane] = 4*lane + 3
	}
	return across, along
}()

// pairOps returns the portable path itself. It emulates the bf16 pair instructions, so that the packing code is tested
// on every machine.
func (o portable) pairOps() pairOps { return o }

func (portable) pairUp(p *pairArgs) {
	for k := range p.n {
		var pairs [16]float32
		for n, half := range p.halves {
			word := math.Float32bits(*OffsetPointer(p.src, (2*k+int(half/32))*p.step+int(half%32/2)*4)) >> (half % 2 * 16) & 0xffff
			pairs[n/2] = math.Float32frombits(math.Float32bits(pairs[n/2]) | word<<(n%2*16))
		}
		copy(unsafe.Slice(OffsetPointer(p.dst, k*p.step), len(pairs)), pairs[:])
	}
}

// addPair multiplies the bf16 pairs x and y half by half, and adds both products to the running sum.
func addPair(x, y, chain float32) float32 {
	upper := func(v float32) float32 { return math.Float32frombits(math.Float32bits(v) & 0xffff0000) }
	lower := func(v float32) float32 { return math.Float32frombits(math.Float32bits(v) << 16) }
	return kernels.FMA(lower(x), lower(y), kernels.FMA(upper(x), upper(y), chain))
}

func (portable) pairProduct(p *ProductArgs)    { portableProduct(p, addPair) }
func (o portable) pairOuter(p *outerArgs) bool { return outerRowByRow(o, o.pairProduct, p) }
