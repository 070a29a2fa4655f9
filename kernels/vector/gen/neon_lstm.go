package main

// rowsField is the index of the field More in ForwardArgs and BackwardArgs. The row strides follow it.
const rowsField = 8

// nextRow generates the code that advances to the next row and jumps back to the label row, or returns. Stride k is added
// to each non-nil pointer field whose index is in lists[k].
func (n *neon) nextRow(lists ...[]int) {
	n.op("MOVD %d(R0), R16", 8*rowsField)
	n.ifNotZero("R16", func() {
		n.op("SUB $1, R16")
		n.op("MOVD R16, %d(R0)", 8*rowsField)
		for k, fields := range lists {
			n.op("MOVD %d(R0), R17", 8*(rowsField+1+k))
			for _, field := range fields {
				n.op("MOVD %d(R0), R16", 8*field)
				n.ifNotZero("R16", func() {
					n.op("ADD R17, R16")
					n.op("MOVD R16, %d(R0)", 8*field)
				})
			}
		}
		n.op("B row")
	})
	n.op("RET")
}

// forward generates the kernel for ForwardArgs{Z, Stride, N, Gates, Before, C, Tc, H}. It first computes the gates and c
// of a row, and then tanh c and h.
func (n *neon) forward() {
	const stride, units, before, c, tc, h = "R9", "R10", "R11", "R12", "R13", "R14"
	const i, f, o, g, temp vreg = 0, sigmoidRegisters, 2 * sigmoidRegisters, 3 * sigmoidRegisters, 20
	z := []string{"R1", "R2", "R3", "R4"}
	gates := []string{"R5", "R6", "R7", "R8"}
	n.function("forward", "ForwardArgs")
	n.pinActivationConstants()
	n.label("row")
	n.loadFields(z[0], stride, units, gates[0], before, c, tc, h)
	n.findRows(z, stride)
	n.findRows(gates, stride)
	n.forEach(units, neonFloats, func() {
		for k, gate := range []vreg{i, f, g, o} {
			n.loadNext(z[k], gate)
		}
		n.merge(func() { n.tanh(g) }, func() { n.sigmoid(i) }, func() { n.sigmoid(f) }, func() { n.sigmoid(o) })
		for k, gate := range []vreg{i, f, g, o} {
			n.storeNext(gates[k], gate)
		}
		n.emit("fmul", i, i, g)
		n.ifNotZero(before, func() {
			n.loadNext(before, temp)
			n.emit("fmla", i, f, temp)
		})
		n.storeNext(c, i)
	})
	n.loadFields(z[0], stride, units, gates[0], before, c)
	n.findRows(gates, stride)
	n.forEach(units, 2*neonFloats, func() {
		cells := []vreg{0, tanhRegisters}
		outputs := consecutiveRegisters(2*tanhRegisters, 2)
		n.loadNext(c, cells...)
		n.merge(func() { n.tanh(cells[0]) }, func() { n.tanh(cells[1]) })
		n.storeNext(tc, cells...)
		n.loadNext(gates[3], outputs...)
		for k, output := range outputs {
			n.emit("fmul", output, output, cells[k])
		}
		n.storeNext(h, outputs...)
	})
	n.nextRow([]int{0, 3}, []int{4, 5, 6}, []int{7})
}

// backward generates the kernel for BackwardArgs{Gates, Stride, N, Before, Tc, Head, After, Carry}.
func (n *neon) backward() {
	const stride, units, before, tanhs, head, after, carry = "R5", "R6", "R7", "R8", "R9", "R10", "R11"
	const i, f, g, o, tc, dh, dc, temp, slope vreg = 0, 1, 2, 3, 4, 5, 6, 7, 8
	const di, df, dg, do vreg = 9, 10, 11, 12
	gates := []string{"R1", "R2", "R3", "R4"}
	n.function("backward", "BackwardArgs")
	n.pinFloats(1)
	one := n.pinnedFloat(1)
	setSlope := func(x, from vreg) { // slope = from − x·x
		n.copyRegister(slope, from)
		n.emit("fmls", slope, x, x)
	}
	setGradient := func(to, a, b vreg) { // to = (a·b)·slope
		n.emit("fmul", to, a, b)
		n.emit("fmul", to, to, slope)
	}
	n.label("row")
	n.loadFields(gates[0], stride, units, before, tanhs, head, after, carry)
	n.findRows(gates, stride)
	n.forEach(units, neonFloats, func() {
		for k, gate := range gates {
			n.loadAt(gate, 0, i+vreg(k))
		}
		n.loadNext(tanhs, tc)
		n.loadNext(head, dh)
		n.clearRegisters(dc, df)
		n.ifNotZero(after, func() {
			n.addNext("fadd", after, []vreg{dh}, temp)
			n.loadAt(carry, 0, dc)
		})
		setSlope(tc, one)
		n.emit("fmul", temp, dh, o)
		n.emit("fmla", dc, temp, slope)
		setSlope(o, o)
		setGradient(do, dh, tc)
		setSlope(i, i)
		setGradient(di, dc, g)
		n.ifNotZero(before, func() {
			n.loadNext(before, temp)
			setSlope(f, f)
			setGradient(df, dc, temp)
		})
		setSlope(g, one)
		setGradient(dg, dc, i)
		n.emit("fmul", dc, dc, f)
		n.storeNext(carry, dc)
		for k, gate := range gates {
			n.storeNext(gate, di+vreg(k))
		}
	})
	n.nextRow([]int{0}, []int{3, 4, 5, 6, 7})
}
