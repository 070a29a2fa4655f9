package quality

import (
	"math"

	"cohort/kernels"
)

// The drift statistics. Each is 0 if both datasets are equal, and grows with their difference. KS is the
// Kolmogorov–Smirnov distance, and PSI is the population stability index.
const (
	rateMean   = iota // difference in the fraction of correct answers
	rateKS            // KS distance of the students' fractions of correct answers
	ratePSI           // PSI of the students by decile of their fraction of correct answers
	skillRate         // PSI of correct and wrong answers within bins of skills
	activityKS        // KS distance of the students' numbers of answers
	skillPSI          // PSI of the answers by bins of skills
	numStatistics
)

// statisticValues has a value for each statistic. None is ever NaN.
type statisticValues [numStatistics]float64

// comparisonBins holds the histogram bins that the accepted and the candidate dataset share.
type comparisonBins struct {
	bins    int              // number of skill bins
	rares   int              // number of rare skills
	tenth   [rateCells]uint8 // decile of each rate cell; see rateDeciles
	deciles int              // number of deciles in use
}

// measure returns the drift statistics between two samples.
func (f *comparisonBins) measure(a, b *sideTotals) (m statisticValues) {
	m[rateMean] = math.Abs(a.answerRate() - b.answerRate())
	m[rateKS] = ks(a.rate[:], b.rate[:], a.students, b.students)
	m[activityKS] = ks(a.activity[:], b.activity[:], a.students, b.students)
	m[skillPSI] = psi(a.n[:f.bins], b.n[:f.bins], a.smoothing(), b.smoothing())
	m[skillRate] = f.skillRate(a, b)
	var tenths [2][maxDeciles]int64
	for side, s := range [2]*sideTotals{a, b} {
		for c, n := range s.rate {
			tenths[side][f.tenth[c]] += n
		}
	}
	m[ratePSI] = psi(tenths[0][:f.deciles], tenths[1][:f.deciles], 0.5, 0.5)
	return m
}

// smoothing returns half the mean weight of a student. This small value is added to every bin, so that an empty bin
// does not lead to log(0).
func (s *sideTotals) smoothing() float64 { return float64(s.all) / float64(2*s.students) }

// ks returns the Kolmogorov–Smirnov distance of two histograms with the totals na and nb.
func ks(a, b []int64, na, nb int64) float64 {
	var ca, cb, maxGap int64
	for k := range a {
		ca += a[k]
		cb += b[k]
		d := ca*nb - cb*na
		maxGap = max(maxGap, d, -d)
	}
	return float64(maxGap) / float64(na*nb)
}

// psi returns the population stability index, Σ (p − q)·log(p/q), of two histograms. sa and sb are
// added to each bin of a and of b.
func psi(a, b []int64, sa, sb float64) float64 {
	na := float64(sa * float64(len(a)))
	nb := float64(sb * float64(len(b)))
	for k := range a {
		na += float64(a[k])
		nb += float64(b[k])
	}
	sum := 0.0
	for k := range a {
		p := (float64(a[k]) + sa) / na
		q := (float64(b[k]) + sb) / nb
		sum += float64((p - q) * kernels.Log(p/q))
	}
	return sum
}

// skillRate returns the sum over bins of the PSI of correct and wrong answers, weighted by each bin's fraction of the
// answers.
func (f *comparisonBins) skillRate(a, b *sideTotals) float64 {
	sa := a.smoothing()
	sb := b.smoothing()
	sum := 0.0
	for k := int(unseenBin) + 1; k < f.bins; k++ {
		p := (float64(a.right[k]) + sa) / (float64(a.n[k]) + float64(2*sa))
		q := (float64(b.right[k]) + sb) / (float64(b.n[k]) + float64(2*sb))
		weight := float64(0.5 * (ratioOf(a.n[k], a.all) + ratioOf(b.n[k], b.all)))
		log := kernels.Log(float64(p*(1-q)) / float64(q*(1-p)))
		sum += float64(weight * float64((p-q)*log))
	}
	return sum
}

// normalize transforms the statistics so that each is approximately normally distributed when nothing has changed. A
// PSI behaves like a sum of squares, so its square root is taken.
func (m statisticValues) normalize() statisticValues {
	for _, k := range [...]int{ratePSI, skillRate, skillPSI} {
		m[k] = math.Sqrt(max(m[k], 0))
	}
	return m
}

// undoNormalize reverses normalize for one statistic.
func undoNormalize(statistic int, v float64) float64 {
	switch statistic {
	case ratePSI, skillRate, skillPSI:
		return float64(v * v)
	}
	return v
}
