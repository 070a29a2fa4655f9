package cpu

import (
	"cohort/kernels"
	"cohort/kernels/vector"
)

// rows is a sparse matrix. It holds a vector of fixed width for each id that has been added.
type rows[T int64 | float32] struct {
	kernels.Places
	width int
	data  []T // [places][width]
}

func newRows[T int64 | float32](ids, width int) rows[T] {
	return rows[T]{Places: kernels.NewPlaces(ids), width: width}
}

// row returns the vector of an id and reports whether the id is new. A new vector is uninitialised. Adding an id may
// reallocate the data, which invalidates vectors returned earlier.
func (r *rows[T]) row(id int32) (row []T, fresh bool) {
	at, fresh := r.Add(id)
	if need := (at + 1) * r.width; need > len(r.data) {
		grown := vector.Allocate[T](max(need, 3*len(r.data)/2))
		copy(grown, r.data)
		r.data = grown
	}
	return r.rowAt(at), fresh
}

// rowAt returns the vector with the given index (see kernels.Places).
func (r *rows[T]) rowAt(at int) []T { return r.data[at*r.width:][:r.width] }
