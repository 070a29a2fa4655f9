package wire

// probabilityBins is the number of equal-width bins into which AnswerCounts divides [0, 1].
const probabilityBins = 100

// calibrationBins is the number of equal-width bins of [0, 1] in which the calibration error compares predictions with
// outcomes.
const calibrationBins = 10

// AnswerCounts is a histogram of correct and incorrect answers by predicted P(correct), with equal-width bins from 0 to
// 1. The counts of several gateways can be added up.
type AnswerCounts struct {
	Right [probabilityBins]int64 `json:"right"`
	Wrong [probabilityBins]int64 `json:"wrong"`
}

// BinOf returns the bin for the predicted probability p, which is in [0, 1].
func BinOf(p float64) int { return min(max(int(p*probabilityBins), 0), probabilityBins-1) }

// Count adds an answer whose predicted probability was p.
func (c *AnswerCounts) Count(p float64, right bool) {
	bin := BinOf(p)
	if right {
		c.Right[bin]++
	} else {
		c.Wrong[bin]++
	}
}

// Add adds the counts of another gateway.
func (c *AnswerCounts) Add(other *AnswerCounts) {
	for bin := range c.Right {
		c.Right[bin] += other.Right[bin]
		c.Wrong[bin] += other.Wrong[bin]
	}
}

// AUC returns the area under the ROC curve: the probability that a correct answer had a higher prediction than an
// incorrect answer. Two answers in the same bin count as a tie. ok is false if all answers have the same outcome.
func (c *AnswerCounts) AUC() (auc float64, ok bool) {
	var twice, rights, wrongs int64 // twice is 2 × the correctly ranked pairs; rights and wrongs are running totals
	for bin, right := range c.Right {
		wrong := c.Wrong[bin]
		twice += right * (2*wrongs + wrong)
		rights += right
		wrongs += wrong
	}
	if rights <= 0 || wrongs <= 0 {
		return 0, false
	}
	return float64(twice) / float64(2*rights*wrongs), true
}

// minOutcomes is the minimum number of correct answers, and of incorrect answers, for which an AUC is reported.
const minOutcomes = 10

// Measure returns the metrics for which there are enough answers. It takes the midpoint of a bin as the P(correct) of
// the answers in that bin.
func (c *AnswerCounts) Measure() (m LiveMeasures) {
	wrong := int64(0)
	gap := 0.0
	for first := 0; first < probabilityBins; first += probabilityBins / calibrationBins {
		off := 0.0 // predicted minus observed correct answers in one calibration bin
		for bin := first; bin < first+probabilityBins/calibrationBins; bin++ {
			m.Right += c.Right[bin]
			wrong += c.Wrong[bin]
			off += float64((float64(bin)+0.5)/probabilityBins*float64(c.Right[bin]+c.Wrong[bin])) - float64(c.Right[bin])
		}
		gap += max(off, -off)
	}
	m.Answers = m.Right + wrong
	if m.Answers >= 2*minOutcomes {
		m.Calibration = new(gap / float64(m.Answers))
	}
	if auc, ok := c.AUC(); ok && min(m.Right, wrong) >= minOutcomes {
		m.AUC = &auc
	}
	return m
}
