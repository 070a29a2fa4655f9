package vector

import (
	"unsafe"

	"cohort/kernels"
)

const (
	// KeepBlock is how many rows KeepRows draws at a time. It reads and writes whole blocks.
	KeepBlock = 24
	// GroupCounters is the number of Philox counters that a group of units needs.
	GroupCounters = GroupUnits / 4
)

// KeepRowsArgs are the arguments of KeepRows, which draws up to 32 random bits per row. Bit 4n + w of a row is set if
// word w of the Philox output for the counter (C0, C1, C2, First + n) is ≥ the threshold Least. The remaining bits are
// set. Sources and Dst must have room for Rows rows, rounded up to a multiple of KeepBlock.
type KeepRowsArgs struct {
	Rows     int     // at least 1
	Sources  *uint64 // C1<<32 | C2 of each row
	Dst      *uint32
	Stride   int // bytes between the rows of Dst
	Counters int // counters per row, from 1 to GroupCounters

	Key0, Key1, C0, First, Least uint32

	// These fields are for the amd64 kernels (see prepare).
	least   uint32                   // Least with its top bit flipped, for signed comparisons
	keys    [9][2]uint32             // keys of each round but the last
	last    [2]uint64                // keys of the last round
	firsts  [GroupCounters][2]uint32 // each counter's contribution to the first three rounds
	scratch [16 * 64]byte            //nolint:unused // the assembly kernels store 15 registers here, at a multiple of 64 bytes
}

// prepare precomputes the Philox terms that are the same for all rows: the round keys, and two of the six products in
// the first three rounds. (Three more products are the same for all counters of a row, and the kernel computes them
// once per row.)
func (p *KeepRowsArgs) prepare() {
	const signs = 1<<63 | 1<<31 // AVX2 compares only signed numbers
	k0 := p.Key0
	k1 := p.Key1
	for round := range p.keys {
		p.keys[round][0] = k0
		p.keys[round][1] = k1
		k0 += kernels.PhiloxW0
		k1 += kernels.PhiloxW1
	}
	p.least = p.Least ^ 1<<31
	p.last[0] = uint64(k0)<<32 ^ signs
	p.last[1] = uint64(k1)<<32 ^ signs
	first := uint64(p.C0) * kernels.PhiloxM0
	p.keys[1][1] ^= uint32(first)
	for n := range p.Counters {
		second := uint64(uint32(first>>32)^(p.First+uint32(n))^p.Key1) * kernels.PhiloxM1
		p.firsts[n][0] = uint32(second>>32) ^ p.keys[1][0]
		p.firsts[n][1] = uint32(second) ^ p.keys[2][0]
	}
}

func (portable) KeepRows(p *KeepRowsArgs) {
	for r, source := range unsafe.Slice(p.Sources, p.Rows) {
		bits := ^uint32(0)
		for n := range p.Counters {
			counter := [4]uint32{p.C0, uint32(source >> 32), uint32(source), p.First + uint32(n)}
			for w, word := range kernels.Philox([2]uint32{p.Key0, p.Key1}, counter) {
				if word < p.Least {
					bits &^= 1 << (4*n + w)
				}
			}
		}
		*OffsetPointer(p.Dst, r*p.Stride) = bits
	}
}
