package quality

import (
	"math/bits"
)

// Students are compared by their fraction of correct answers and by their number of answers. These constants are the
// numbers of cells in the two histograms.
const (
	rateCells     = 129 // fraction of correct answers in steps of 1/128; the last cell means all correct
	maxDeciles    = 10
	activityCells = 256 // number of answers: exact up to 15, then 8 cells per power of two
)

// rateCell returns the histogram cell of a student with n answers, of which right are correct.
func rateCell(right, n int64) uint8 { return uint8(right * (rateCells - 1) / n) }

// activityCell returns the cell of n answers.
func activityCell(n int64) uint8 {
	if n < 16 {
		return uint8(n)
	}
	octave := min(bits.Len64(uint64(n)), 31)
	return uint8((octave-5)*8 + int(n>>(octave-4)&7) + 16)
}

// To compare the last accepted dataset with a candidate dataset, skills are grouped into bins. Bin 0 holds the skills
// that the accepted dataset lacks. The other skills are assigned round-robin, in the order of the skill list. They are
// not binned by frequency, because such bins would be overfitted to the accepted dataset.
const (
	maxBins               = 32
	studentsPerBin        = 16 // there is one bin per this many students of the accepted dataset
	unseenBin      uint8  = 0
	notRare        uint32 = 0
	// A skill is rare if fewer than rareBelow students of the accepted dataset have practised it. A bootstrap sample
	// may miss a rare skill entirely. With 16 students, that happens in only one sample in ten million.
	rareBelow = 16
)

// binning assigns skills to bins. Its slices are indexed by the number of a skill in a profile.
type binning struct {
	bin   []uint8
	rare  []uint32 // 1-based number among the rare skills, or notRare
	rares int      // number of rare skills
	bins  int      // number of bins, including unseenBin
}

// newBinning assigns skills to bins. ref has the students of the accepted dataset.
func newBinning(ref []answers, skills int) binning {
	b := binning{bin: make([]uint8, skills), rare: make([]uint32, skills)}
	students := make([]int, skills)
	for _, a := range ref {
		for _, s := range a.skills {
			students[s.skill]++
		}
	}
	bins := min(maxBins, max(4, len(ref)/studentsPerBin))
	met := 0
	rare := notRare
	for k, n := range students {
		if n == 0 {
			continue
		}
		b.bin[k] = uint8(1 + met%bins)
		met++
		if n < rareBelow {
			rare++
			b.rare[k] = rare
		}
	}
	b.bins = 1 + min(met, bins)
	b.rares = int(rare)
	return b
}

// translate returns the same binning for another profile's skills, which are matched by name.
func (b binning) translate(from, to []Skill) binning {
	place := make(map[string]uint8, len(from))
	for k, s := range from {
		place[s.Name] = b.bin[k]
	}
	other := binning{bin: make([]uint8, len(to)), rare: make([]uint32, len(to)), bins: b.bins}
	for k, s := range to {
		other.bin[k] = place[s.Name] // unseenBin if the accepted dataset lacks the skill
	}
	return other
}

// rateDeciles groups the rate cells into up to ten deciles with about equal numbers of accepted students. It returns
// the decile of each cell, and the number of deciles.
func rateDeciles(ref []binnedStudent) (of [rateCells]uint8, n int) {
	var count [rateCells]int
	for _, u := range ref {
		count[u.rate]++
	}
	before := 0
	last := -1
	for c := range count {
		tenth := min(10*(2*before+count[c])/(2*len(ref)), 9)
		if tenth != last {
			last = tenth
			n++
		}
		of[c] = uint8(n - 1)
		before += count[c]
	}
	return of, n
}

// maxWeightedAnswers caps a student's weight, in answers. Without it, a few students who answer thousands of times
// could cause or hide a change.
const maxWeightedAnswers = 32

// answerWeight returns the total weight of part answers by a student who gave n answers in all. One unweighted answer
// counts 2^16, and the weights are scaled down if n exceeds maxWeightedAnswers.
func answerWeight(part, n int64) int64 {
	if n <= maxWeightedAnswers {
		return part << 16
	}
	return part * (maxWeightedAnswers << 16) / n
}
