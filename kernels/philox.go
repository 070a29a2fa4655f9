package kernels

// A purpose is the second word of a Philox key. It keeps different uses of one seed from drawing the same numbers.
// Results depend on these values, so never renumber them. Each comment gives the four words of the counter; a 64-bit
// hash takes two words, low half first.
const (
	PurposeInit     uint32 = 1  // initial weights: (tensor, element, 0, 0)
	PurposeOrder    uint32 = 2  // order of the training sequences: (epoch, student hash, window)
	PurposeSplit    uint32 = 3  // assignment of students to splits and folds: (student hash, 0, 0)
	PurposeTune     uint32 = 4  // hyperparameter search: (trial, block, name hash)
	PurposeResample uint32 = 8  // choice of students in a bootstrap sample: (resample, draw/4, 0, 0)
	PurposeDropout  uint32 = 16 // dropout, after adding the layer (0 to 15): (epoch, sequence, step, unit/4)
	PurposeUnknown  uint32 = 32 // whether training hides an answer's item: (epoch, sequence, answer, 0)
)

// Constants of Philox4x32: the multipliers and the increments of the key.
const (
	PhiloxM0 = 0xD2511F53
	PhiloxM1 = 0xCD9E8D57
	PhiloxW0 = 0x9E3779B9
	PhiloxW1 = 0xBB67AE85
)

// Philox returns four random words: Philox4x32-10 (Salmon et al., SC 2011), ten rounds over the
// counter ctr. It is a pure function without state, so that any member can draw any number.
func Philox(key [2]uint32, ctr [4]uint32) [4]uint32 {
	// Copy to locals, because the compiler does not keep arrays in registers.
	c0 := ctr[0]
	c1 := ctr[1]
	c2 := ctr[2]
	c3 := ctr[3]
	k0 := key[0]
	k1 := key[1]
	for range 10 {
		a, b := uint64(c0)*PhiloxM0, uint64(c2)*PhiloxM1
		c0 = uint32(b>>32) ^ c1 ^ k0
		c1 = uint32(b)
		c2 = uint32(a>>32) ^ c3 ^ k1
		c3 = uint32(a)
		k0 += PhiloxW0
		k1 += PhiloxW1
	}
	return [4]uint32{c0, c1, c2, c3}
}

// Uniform maps a random word to the open interval (0, 1): (r + 0.5)·2^-32.
func Uniform(r uint32) float64 { return float64((float64(r) + 0.5) * 0x1p-32) }
