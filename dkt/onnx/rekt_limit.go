package onnx

import "cohort/kernels/rekt"

// never is a position that no history reaches.
const never = 1 << 50

// expiries returns, for each row of a table, the position of the answer before which the row is dropped from the state.
// A model without CarriesStates drops all rows at each multiple of memory. Other models drop only items, as rekt.Lane.Trim does.
func (b rektBuilder) expiries(marks value, memory int) value {
	positions := b.atLeastZero(b.column(marks, positionMark))
	if !b.model.CarriesStates {
		return b.op("Add", b.roundDown(positions, memory), memory)
	}
	interval := rekt.TrimInterval(memory)
	isItem := b.op("Equal", b.column(marks, streamMark), itemStream)
	return b.op("Where", isItem, b.op("Add", b.roundDown(positions, interval), 2*interval), never)
}

// lastReset returns the position of the first answer that the state remembers after the answer at each position.
func (b rektBuilder) lastReset(positions value, memory int) value {
	if b.model.CarriesStates {
		return b.op("Expand", 0, b.op("Shape", positions))
	}
	return b.roundDown(positions, memory)
}

// roundDown rounds positions down to a multiple of n.
func (b rektBuilder) roundDown(positions value, n int) value {
	return b.op("Sub", positions, b.op("Mod", positions, n))
}
