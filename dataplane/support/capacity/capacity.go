// Package capacity reduces the memory of slices that a cache keeps. append doubles a short slice, so up to half of it is unused.
package capacity

import "slices"

// Trim returns s, or a smaller copy if much of its capacity is unused. The copy has room for a few more elements.
func Trim[E any](s []E) []E {
	if cap(s) <= len(s)+len(s)/4+1 {
		return s
	}
	trimmed := slices.Grow([]E(nil), len(s)+len(s)/16)
	return append(trimmed, s...)
}
