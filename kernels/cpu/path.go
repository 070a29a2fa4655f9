package cpu

import "cohort/kernels/vector"

// Path names an implementation of the vector primitives.
type Path = vector.Path

// The values of Path.
const (
	AVX512   = vector.AVX512
	AVX2     = vector.AVX2
	NEON     = vector.NEON
	Portable = vector.Portable
)

// Paths returns the paths that this machine can run, the fastest first.
func Paths() []Path { return vector.Paths() }

// Best returns the fastest path that this machine can run.
func Best() Path { return vector.Best() }
