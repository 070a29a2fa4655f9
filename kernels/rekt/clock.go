package rekt

import (
	"math/bits"
	"slices"

	"cohort/kernels"
)

// The values of Shape.Clocks. See kernels.NoClock.
const (
	NoClock   = kernels.NoClock
	OneClock  = kernels.OneClock
	TwoClocks = kernels.TwoClocks
)

// Pauses are grouped into buckets by duration, and the code calls a bucket's index its length. The buckets above
// longPause hold pauses of an hour or more.
const (
	noPause      = 0 // there is no earlier answer
	unknownPause = 1
	shortPause   = 2 // below a second, or below ten minutes with OneClock
	longPause    = 8 // ten minutes to an hour; longer pauses differ only in how much is forgotten
	pauseRows    = 9 // rows of the tensor Tr, one per bucket up to longPause
	forgetRows   = 7 // rows of the tensor F, one per bucket above longPause
)

// pauses holds the lower bound, in milliseconds, of each bucket above shortPause. The bounds are 1, 3, 10 and 30
// seconds; 2 and 10 minutes; 1, 6 and 36 hours; and 4, 10, 25 and 60 days.
var pauses = [...]int64{ //nolint:gochecknoglobals // a constant table
	1e3, 3e3, 10e3, 30e3, 120e3, 600e3, 3600e3, 6 * 3600e3, 36 * 3600e3, 4 * 86400e3, 10 * 86400e3, 25 * 86400e3, 60 * 86400e3,
}

// boundsBelow[n] is the number of bounds in pauses that have fewer than n bits, not counting the last bound. Each bound is over twice
// the previous bound, so a pause of n bits needs only one more comparison.
var boundsBelow = func() (counts [65]uint8) { //nolint:gochecknoglobals // a constant table
	for _, bound := range pauses[:len(pauses)-1] {
		for n := bits.Len64(uint64(bound)) + 1; n < len(counts); n++ {
			counts[n]++
		}
	}
	return counts
}()

// pauseLength returns the length (bucket) of the pause between an answer and a later question. The times are in
// milliseconds since any epoch, with 0 for unknown.
func pauseLength(clocks int, answered, asked int64) int {
	if answered == 0 || asked == 0 {
		return unknownPause
	}
	pause := max(asked-answered, 0)
	length := int(boundsBelow[bits.Len64(uint64(pause))])
	length -= int((pauses[length] - 1 - pause) >> 63) // adds 1 if the pause reaches this bound; a branch would be mispredicted
	if clocks == OneClock && length+shortPause < longPause {
		return shortPause
	}
	return length + shortPause
}

// PauseBounds returns the lower bound, in milliseconds, of each pause bucket from bucket 3 upwards. (Bucket 2 holds the
// shortest pauses.) With OneClock, pauses below ten minutes are not distinguished, so the smaller bounds are raised to
// ten minutes.
func PauseBounds(clocks int) []int64 {
	bounds := slices.Clone(pauses[:])
	for k := range bounds {
		if clocks == OneClock {
			bounds[k] = max(bounds[k], pauses[longPause-shortPause-1])
		}
	}
	return bounds
}

// pauseBuckets holds, for each stream, the bucket of the pause before a question.
type pauseBuckets [streams]int

// rhythm returns the index of the row of weights.rhythm for this combination of pauses.
func (w *pauseBuckets) rhythm() int {
	row := min(w[student], longPause)
	row = row*pauseRows + min(w[skill], longPause)
	return row*pauseRows + min(w[item], longPause)
}

// forgotten returns the index of the row of weights.ends for this combination of pauses.
func (w *pauseBuckets) forgotten() int {
	row := max(0, w[student]-longPause)
	row = row*(forgetRows+1) + max(0, w[skill]-longPause)
	return row*(forgetRows+1) + max(0, w[item]-longPause)
}

// packClocks computes the lookup tables w.ends and w.rhythm from the parameters.
func (w *weights) packClocks(t tiles, s kernels.Shape) {
	copy(w.ends.at(0), w.params.w)
	if s.Clocks == NoClock {
		return
	}
	h := s.Hidden
	p := &w.params
	var change [streams][]float32 // per stream and pause bucket, what to add to the output weights: minus the cumulative sum of F²
	for k := range change {
		change[k] = make([]float32, (forgetRows+1)*h)
		for at, f := range p.forget[k] {
			change[k][h+at] = -kernels.FMA(f, f, -change[k][at])
		}
	}
	for at := 0; at < len(change[student]) && !s.Floor; at++ {
		change[student][at] += p.w[at%h]
	}
	w.sumCombinations(t, w.ends, change[student], change[skill], change[item])
	w.sumCombinations(t, w.rhythm, p.rhythm[student], p.rhythm[skill], p.rhythm[item])
}

// deriveForgetting converts the per-bucket sums in s.gradient.forget to the gradient of the tensor F, in place. The
// square of an entry of F is the additional forgetting in its pause bucket and in all longer buckets. The entry's
// gradient is therefore −2·F times the total of those buckets' sums.
func (s *step) deriveForgetting(p *view[float32]) {
	if s.shape.Clocks == NoClock {
		return
	}
	h := s.shape.Hidden
	for k, grad := range s.gradient.forget {
		for u := range h {
			sum := float32(0)
			for n := forgetRows - 1; n >= 0; n-- {
				sum += grad[n*h+u]
				grad[n*h+u] = float32(-2*p.forget[k][n*h+u]) * sum
			}
		}
	}
}
