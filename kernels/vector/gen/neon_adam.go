package main

// The registers of the fields of AdamScalars, and of AdamRowsArgs.Pull.
const (
	adamBeta1 vreg = 16 + iota
	adamRest1
	adamBeta2
	adamRest2
	adamMinusRate
	adamRoot
	adamEpsilon
	adamMinusDecay
	adamPull
)

// The pointers of the Adam kernels.
const adamTheta, adamM, adamV, adamGradient = "R1", "R2", "R3", "R4"

// adam generates the kernel for adamArgs{theta, m, v, grad, n, s}, on 4n parameters.
func (n *neon) adam() {
	n.function("adam", "adamArgs", adamTheta, adamM, adamV, adamGradient, "R5")
	n.broadcastFields(40, consecutiveRegisters(adamBeta1, 8)...)
	n.pinFloats(leastMoment1, leastMoment2)
	n.countDown("R5", 1, func() { n.adamStep(false) })
	n.op("RET")
}

// adamRows generates the kernel for AdamRowsArgs{Rows, Groups, Theta, M, V, Grad, AdamScalars, Pull}.
func (n *neon) adamRows() {
	n.function("adamRows", "AdamRowsArgs")
	n.broadcastFields(batchSets+4*setSize, consecutiveRegisters(adamBeta1, 9)...)
	n.pinFloats(leastMoment1, leastMoment2)
	n.eachRow([]string{adamTheta, adamM, adamV, adamGradient}, func() {
		n.eachGroup(func() {
			for range neonGroupRegisters {
				n.adamStep(true)
			}
		})
	})
	n.op("RET")
}

// adamStep updates one register of parameters and their moments, and advances the pointers. See "Clip, Adam" in
// kernels/DESIGN.md.
func (n *neon) adamStep(pull bool) {
	const g, theta, oldM, oldV, m, v, temp vreg = 0, 1, 2, 3, 4, 5, 6
	n.loadNext(adamGradient, g)
	n.loadAt(adamTheta, 0, theta)
	n.loadAt(adamM, 0, oldM)
	n.loadAt(adamV, 0, oldV)
	if pull {
		n.emit("fmla", g, adamPull, theta)
	}
	n.emit("fmul", m, adamRest1, g)
	n.emit("fmla", m, adamBeta1, oldM)
	n.flushTiny(m, leastMoment1, temp)
	n.storeNext(adamM, m)
	n.emit("fmul", v, adamRest2, g)
	n.emit("fmul", v, v, g)
	n.emit("fmla", v, adamBeta2, oldV)
	n.flushTiny(v, leastMoment2, temp)
	n.storeNext(adamV, v)
	n.emit("fsqrt", v, v)
	n.emit("fmul", v, v, adamRoot)
	n.emit("fadd", v, v, adamEpsilon)
	n.emit("fdiv", m, m, v)
	n.emit("fmla", theta, adamMinusDecay, theta)
	n.emit("fmla", theta, adamMinusRate, m)
	n.storeNext(adamTheta, theta)
}

// flushTiny sets the entries of x whose magnitude is below the pinned threshold to +0. NaN is unchanged.
func (n *neon) flushTiny(x vreg, threshold float32, temp vreg) {
	n.emit("facgt", temp, n.pinnedFloat(threshold), x)
	n.emit("bic", x, x, temp)
}
