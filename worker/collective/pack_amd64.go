package collective

import "golang.org/x/sys/cpu"

// narrowValues is like narrowPortable, but converts eight values at a time if the CPU has AVX2.
func narrowValues(to []int32, v []int64) bool {
	eights := len(v) / 8
	fits := true
	if eights > 0 && cpu.X86.HasAVX2 {
		fits = narrow8(&to[0], &v[0], eights)
		to = to[8*eights:]
		v = v[8*eights:]
	}
	return narrowPortable(to, v) && fits
}

// widenValues is like addMasked, but processes eight values at a time if the CPU has AVX2.
func widenValues(v []int64, from []int32, keep int64) {
	if eights := len(v) / 8; eights > 0 && cpu.X86.HasAVX2 {
		widen8(&v[0], &from[0], eights, keep)
		v = v[8*eights:]
		from = from[8*eights:]
	}
	addMasked(v, from, keep)
}

// narrow8 is narrowPortable for 8·eights values.
//
//go:noescape
func narrow8(to *int32, v *int64, eights int) (fits bool)

// widen8 is addMasked for 8·eights values.
//
//go:noescape
func widen8(v *int64, from *int32, eights int, keep int64)
