package kernels

// FMA returns x·y + z, rounded once to float32, with the same bits on every machine. float32(math.FMA(x, y, z)) would
// round twice.
func FMA(x, y, z float32) float32 { return fmaF32(x, y, z) }
