package vector

import (
	"fmt"
	"slices"
)

//go:generate go run ./gen

// Path names an implementation of the vector primitives.
type Path string

// The values of Path.
const (
	AVX512   Path = "avx512"
	AVX2     Path = "avx2"
	NEON     Path = "neon"
	Portable Path = "portable"
)

// Paths returns the paths that this machine can run, the fastest first.
func Paths() []Path {
	paths := []Path{Portable}
	if hasNEON() {
		paths = append([]Path{NEON}, paths...)
	}
	if hasAVX2() {
		paths = append([]Path{AVX2}, paths...)
	}
	if hasAVX512() {
		paths = append([]Path{AVX512}, paths...)
	}
	return paths
}

// Best returns the fastest path that this machine can run.
func Best() Path { return Paths()[0] }

// OpsOf returns the implementation of a path; empty means Best(). It returns an error if the path
// is unknown or this machine cannot run it.
func OpsOf(p Path) (Ops, error) {
	if p == "" {
		p = Best()
	}
	all := map[Path]Ops{AVX512: avx512{}, AVX2: avx2{}, NEON: neon{}, Portable: portable{}}
	o, known := all[p]
	switch {
	case !known:
		return nil, fmt.Errorf("unknown kernel path %q; expected avx512, avx2, neon or portable", p)
	case !slices.Contains(Paths(), p):
		return nil, fmt.Errorf("this CPU cannot run the %s kernels: it supports %v", p, Paths())
	}
	return o, nil
}
