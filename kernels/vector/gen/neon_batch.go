package main

// neonGroupRegisters is the number of registers that a group of units fills.
const neonGroupRegisters = groupUnits / neonFloats

// The general registers of the loops over a batch. R16 and R17 are scratch registers.
const (
	neonRow    = "R14" // index of the current row
	neonGroups = "R15" // number of groups left in the row
)

// eachRow generates the loop of a kernel whose arguments start with Rows, Groups and a list of RowSets. It loads the
// current row's address in each set into the corresponding register.
func (n *neon) eachRow(pointers []string, body func()) {
	n.op("MOVD ZR, %s", neonRow)
	n.label("row")
	for k, pointer := range pointers {
		set := batchSets + k*setSize
		n.op("MOVD %d(R0), R16", set+setIndex)
		n.op("MOVW (R16)(%s<<2), R16", neonRow)
		n.addressOfRow(set, pointer)
	}
	body()
	n.op("ADD $1, %s", neonRow)
	n.op("MOVD %d(R0), R16", batchRows)
	n.op("CMP R16, %s", neonRow)
	n.op("BLT row")
}

// addressOfRow sets the pointer to row R16 of the RowSet at the given offset.
func (n *neon) addressOfRow(set int, pointer string) {
	n.op("LDP %d(R0), (%s, R17)", set, pointer)
	n.op("MADD R16, %s, R17, %[1]s", pointer)
}

// optionalRowOf sets the pointer to the current row of a RowSet, or to nil if the set has no Index or the index is negative.
func (n *neon) optionalRowOf(set int, pointer string) {
	none := n.newLabel("none")
	n.op("MOVD ZR, %s", pointer)
	n.op("MOVD %d(R0), R16", set+setIndex)
	n.op("CBZ R16, %s", none)
	n.op("MOVW (R16)(%s<<2), R16", neonRow)
	n.op("TBNZ $63, R16, %s", none)
	n.addressOfRow(set, pointer)
	n.label(none)
}

// eachGroup generates the loop over a row's groups of units. The body must advance the pointers.
func (n *neon) eachGroup(body func()) {
	n.op("MOVD %d(R0), %s", batchGroups, neonGroups)
	n.countDown(neonGroups, 1, body)
}

// sumRows generates Dst = (A + B) + C for SumRowsArgs{Rows, Groups, Dst, A, B, C}.
func (n *neon) sumRows() {
	const dst, a, b, c = "R1", "R2", "R3", "R4"
	n.function("sumRows", "SumRowsArgs")
	sums := consecutiveRegisters(0, neonGroupRegisters)
	n.eachRow([]string{dst, a, b, c}, func() {
		n.eachGroup(func() {
			n.loadNext(a, sums...)
			n.addNext("fadd", b, sums, 8)
			n.addNext("fadd", c, sums, 16)
			n.storeNext(dst, sums...)
		})
	})
	n.op("RET")
}

// add generates Dst = A + B for AddArgs{Dst, A, B, N}.
func (n *neon) add() {
	const dst, a, b, units = "R1", "R2", "R3", "R4"
	n.function("add", "AddArgs", dst, a, b, units)
	sums := consecutiveRegisters(0, 2)
	n.forEach(units, 2*neonFloats, func() {
		n.loadNext(a, sums...)
		n.addNext("fadd", b, sums, 2)
		n.storeNext(dst, sums...)
	})
	n.op("RET")
}

// dot generates the kernel for dotArgs{a, b, n, out}, a dot product of 8n floats.
func (n *neon) dot() {
	const a, b, count, pairs = "R1", "R2", "R3", "R4"
	n.function("dot", "dotArgs", a, b, count)
	n.clearRegisters(consecutiveRegisters(0, 4)...)
	n.op("LSR $1, %s, %s", count, pairs)
	n.forEach(pairs, 1, func() { n.addProducts(a, b, 4) })
	n.op("AND $1, %s", count)
	n.ifNotZero(count, func() { n.addProducts(a, b, 2) })
	n.addLanes()
	n.op("FMOVS F0, 24(R0)")
	n.op("RET")
}

// dotRows generates the kernel for DotRowsArgs{Rows, Groups, A, B, Dst}.
func (n *neon) dotRows() {
	const a, b, dst = "R1", "R2", "R3"
	n.function("dotRows", "DotRowsArgs")
	n.op("MOVD %d(R0), %s", batchSets+2*setSize, dst)
	n.eachRow([]string{a, b}, func() {
		n.clearRegisters(consecutiveRegisters(0, 4)...)
		n.eachGroup(func() { n.addProducts(a, b, neonGroupRegisters) })
		n.addLanes()
		n.op("FMOVS.P F0, 4(%s)", dst)
	})
	n.op("RET")
}

// addProducts multiplies the given number of registers at a and b, and adds them to the 16 partial sums in V0 to V3.
func (n *neon) addProducts(a, b string, count int) {
	n.loadNext(a, consecutiveRegisters(8, count)...)
	n.loadNext(b, consecutiveRegisters(16, count)...)
	for k := range vreg(count) {
		n.emit("fmla", k%4, 8+k, 16+k)
	}
}

// addLanes sets F0 to the sum of the 16 lanes of V0 to V3. Lane l adds the lanes l+8, l+4, l+2 and l+1.
func (n *neon) addLanes() {
	n.emit("fadd", 0, 0, 2)
	n.emit("fadd", 1, 1, 3)
	n.emit("fadd", 0, 0, 1)
	n.emit("zip2.d", 1, 0, 0)
	n.emit("fadd", 0, 0, 1)
	n.emit("faddp", 0, 0)
}
