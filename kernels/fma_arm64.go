package kernels

// fmaF32 is the instruction FMADDS. It is written in assembly, because the compiler may fuse x*y + z but does not have to.
func fmaF32(x, y, z float32) float32
