package main

import (
	"fmt"

	"cohort/kernels"
)

// philoxRounds is the number of rounds of Philox4x32-10.
const philoxRounds = 10

// counters names the four registers that hold the words of several Philox counters, one counter per 8-byte lane. Each
// word is in the lower half of its lane, and the upper half is ignored.
type counters [4]int

// keep generates the dropout kernel for KeepArgs{Dst, N, Key0, Key1, C0, C1, C2, Least}. Each of its N iterations
// processes two registers of counters, and sets a bit for each Philox word that is at least the threshold.
func (a *assembler) keep() {
	const spare, threshold, number, key, factor = 8, 10, 11, 12, 14 // register numbers; spare, key and factor use two registers each
	a.function("keep", "KeepArgs")
	a.load("DI", "CX")
	move := "VMOVDQU"
	lanes := []uint64{0, 2, 1, 3} // the counters are permuted so that gather's shuffles put them back in order
	if a.wide() {
		move = "VMOVDQU32"
		lanes = []uint64{0, 4, 1, 5, 2, 6, 3, 7}
	}
	a.op("%s %s, %s", move, a.long("lanes", lanes...), a.v(number))
	a.op("VPBROADCASTD %s, %s", a.word(kernels.PhiloxM0), a.v(factor))
	a.op("VPBROADCASTD %s, %s", a.word(kernels.PhiloxM1), a.v(factor+1))
	a.op("VPBROADCASTD 36(AX), %s", a.v(threshold))
	a.op("TESTQ CX, CX")
	a.op("JZ done")
	a.label("loop")
	a.op("VPBROADCASTD 16(AX), %s", a.v(key))
	a.op("VPBROADCASTD 20(AX), %s", a.v(key+1))
	pair := [2]counters{{0, 1, 2, 3}, {4, 5, 6, 7}}
	for _, c := range pair {
		for w := range 3 {
			a.op("VPBROADCASTD %d(AX), %s", 24+4*w, a.v(c[w]))
		}
		a.op("%s %s, %s", move, a.v(number), a.v(c[3]))
		a.op("VPADDQ %s, %s, %s", a.long("count", a.repeatWord(uint64(a.floats/2))...), a.v(number), a.v(number))
	}
	free := [2]int{spare, spare + 1}
	for n := range philoxRounds {
		for k := range pair {
			pair[k], free[k] = a.philoxRound(pair[k], free[k], key, factor)
		}
		for w, step := range []uint32{kernels.PhiloxW0, kernels.PhiloxW1} {
			if n+1 < philoxRounds {
				a.op("VPADDD %s, %s, %s", a.long(fmt.Sprintf("key%d", w), a.repeatWord(uint64(step))...), a.v(key+w), a.v(key+w))
			}
		}
	}
	for k, c := range pair {
		a.gather(c, free[k], threshold, k*a.floats/4)
	}
	a.op("ADDQ $%d, DI", a.floats/2)
	a.op("DECQ CX")
	a.op("JNZ loop")
	a.label("done")
	a.end()
}

// repeatWord returns the words of a vector constant that repeats word in every 8-byte lane.
func (a *assembler) repeatWord(word uint64) []uint64 {
	all := make([]uint64, a.floats/2)
	for k := range all {
		all[k] = word
	}
	return all
}

// philoxRound generates one round of Philox: c0 = high1 ^ c1 ^ key0, c1 = low1, c2 = high0 ^ c3 ^ key1, c3 = low0.
// Product 0 comes from c0 and product 1 from c2. It returns the registers that now hold the words, and the free
// register.
func (a *assembler) philoxRound(c counters, free, key, factor int) (counters, int) {
	a.op("VPMULUDQ %s, %s, %s", a.v(factor), a.v(c[0]), a.v(free))
	a.op("VPMULUDQ %s, %s, %s", a.v(factor+1), a.v(c[2]), a.v(c[0]))
	a.op("VPSRLQ $32, %s, %s", a.v(free), a.v(c[2]))
	a.mix(key+1, c[2], c[3])
	a.op("VPSRLQ $32, %s, %s", a.v(c[0]), a.v(c[2]))
	a.mix(key, c[2], c[1])
	return counters{c[1], c[0], c[3], free}, c[2]
}

// mix XORs the registers x and y into the third register.
func (a *assembler) mix(x, y, to int) {
	if a.wide() {
		a.op("VPTERNLOGD $0x96, %s, %s, %s", a.v(x), a.v(y), a.v(to))
		return
	}
	a.op("VPXOR %s, %s, %s", a.v(x), a.v(to), a.v(to))
	a.op("VPXOR %s, %s, %s", a.v(y), a.v(to), a.v(to))
}

// gather compares each Philox word with the threshold, and writes one bit per word, in counter order, to the address DI
// + at. A bit is set if the word is at least the threshold.
func (a *assembler) gather(c counters, free, threshold, at int) {
	a.op("VSHUFPS $0x88, %s, %s, %s", a.v(c[1]), a.v(c[0]), a.v(c[0]))
	a.op("VSHUFPS $0x88, %s, %s, %s", a.v(c[3]), a.v(c[2]), a.v(c[2]))
	a.op("VSHUFPS $0x88, %s, %s, %s", a.v(c[2]), a.v(c[0]), a.v(c[1]))
	a.op("VSHUFPS $0xdd, %s, %s, %s", a.v(c[2]), a.v(c[0]), a.v(c[3]))
	for k, words := range []int{c[1], c[3]} {
		if a.wide() {
			a.op("VPCMPUD $5, %s, %s, K1", a.v(threshold), a.v(words))
			a.op("KMOVW K1, %d(DI)", at+2*k)
			continue
		}
		a.op("VPMAXUD %s, %s, %s", a.v(threshold), a.v(words), a.v(free))
		a.op("VPCMPEQD %s, %s, %s", a.v(words), a.v(free), a.v(free))
		a.op("VMOVMSKPS %s, R8", a.v(free))
		a.op("MOVB R8, %d(DI)", at+k)
	}
}
