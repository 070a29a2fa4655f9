package dkt

import (
	"cmp"
	"math"
)

// cycle returns the first epoch and the length of the decay cycle that contains a zero-based epoch. In each cycle, the
// rate goes from Base to 0. With Falls 6 and Restarts, the cycles have 6, 3, 6, 12, 24, … epochs. The second cycle is
// short because it only tests whether more training helps.
func (r Rate) cycle(epoch int) (first, length int) {
	if !r.Restarts || epoch < r.Falls {
		return 0, r.Falls
	}
	first = r.Falls
	length = (r.Falls + 1) / 2
	for epoch >= first+length {
		first += length
		length = 2 * length
	}
	return first, length
}

// ChoosesLength reports whether the run decides its own length, by adding learning-rate cycles for as long as they
// lower the validation log loss.
func (c Config) ChoosesLength() bool { return c.MinGain > 0 }

// PlannedEpochs returns the number of epochs that an unfinished run is planned to have, given how many it has
// completed. If ChoosesLength is true, the result grows with each cycle that the run adds.
func (c Config) PlannedEpochs(completed int) int {
	if !c.ChoosesLength() {
		return c.Epochs
	}
	if c.MinTransfer == 0 {
		completed = max(completed, c.Rate.Falls) // the second cycle always runs
	}
	first, length := c.Rate.cycle(completed)
	return min(first+length, c.Epochs)
}

// UsefulEpochs returns the number of epochs up to the end of the last cycle that lowered the validation log loss by
// KeepGain. The first cycle always counts. If ChoosesLength is false, it returns Epochs.
func (c Config) UsefulEpochs(history []EpochReport) int {
	if !c.ChoosesLength() {
		return c.Epochs
	}
	return c.endOfGains(history, c.keepGain())
}

func (c Config) keepGain() float64 { return cmp.Or(c.KeepGain, c.MinGain) }

// endOfGains returns the number of epochs before the first restarted cycle that is incomplete, or that lowered the validation
// log loss by less than gain.
func (c Config) endOfGains(history []EpochReport, gain float64) int {
	end := c.Rate.Falls
	for {
		_, length := c.Rate.cycle(end)
		if end+length > len(history) || lowestLoss(history[:end])-lowestLoss(history[end:end+length]) < gain {
			return end
		}
		end += length
	}
}

// hasStalled reports whether a complete cycle has failed to lower the validation log loss by MinGain, or the first cycle has
// ended in overfitting. It reads only the history, which is part of every checkpoint and identical on all members.
func (c Config) hasStalled(history []EpochReport) bool {
	if !c.ChoosesLength() {
		return false
	}
	if len(history) == c.Rate.Falls {
		return c.overfits(history)
	}
	first, length := c.Rate.cycle(c.endOfGains(history, c.MinGain))
	return len(history) >= first+length
}

// overfits applies MinTransfer to the epochs of the first cycle.
func (c Config) overfits(cycle []EpochReport) bool {
	half := len(cycle) / 2
	if c.MinTransfer == 0 || half == 0 {
		return false
	}
	trainGain := cycle[half-1].Loss - cycle[len(cycle)-1].Loss
	validGain := cycle[half-1].Valid.LogLoss - lowestLoss(cycle[half:])
	return validGain < c.MinTransfer*trainGain
}

// mayReplaceBest reports whether an epoch with this validation log loss may replace the best epoch of st. After a
// learning-rate restart, the AUC can still rise while the model overfits and loses its calibration. An epoch after a
// restart must therefore beat the first cycle's lowest loss by KeepGain, and must not have a higher loss than the best
// epoch.
func (c Config) mayReplaceBest(st *State, loss float64) bool {
	if !c.Rate.Restarts || len(st.History) < c.Rate.Falls {
		return true
	}
	return loss <= st.BestValid.LogLoss && lowestLoss(st.History[:c.Rate.Falls])-loss >= c.keepGain()
}

// lowestLoss returns the minimum validation log loss of the epochs.
func lowestLoss(epochs []EpochReport) float64 {
	lowest := math.Inf(1)
	for _, e := range epochs {
		lowest = min(lowest, e.Valid.LogLoss)
	}
	return lowest
}
