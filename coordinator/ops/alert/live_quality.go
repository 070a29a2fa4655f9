package alert

import (
	"cmp"
	"slices"

	"cohort/coordinator/wire"
)

// The limits of live quality. On real logs, sound days with 200 answers have a calibration error of up to 0.16, and the first
// days with inverted outcomes have 0.25 or more. A hard unit biases the predictions too, but they still rank the answers.
const (
	minLiveAnswers = 200
	maxCalibration = 0.2
	weakAUC        = 0.55
	reversedAUC    = 0.4 // inverted outcomes cause no bias in a course where half of the answers are correct
)

// findBadDay returns the first day of a period with bad predictions, or "". A model adapts to wrong outcomes within days, so
// a later recovery of the figures proves nothing.
func findBadDay(all []wire.LiveDay) string {
	// During a rollout, two versions count the same answers. Keep the version with more of them.
	days := slices.SortedStableFunc(slices.Values(all), func(a, b wire.LiveDay) int {
		return cmp.Or(cmp.Compare(a.Day, b.Day), cmp.Compare(b.Answers, a.Answers))
	})
	days = slices.CompactFunc(days, func(a, b wire.LiveDay) bool { return a.Day == b.Day })
	days = slices.DeleteFunc(days, func(d wire.LiveDay) bool { return d.Calibration == nil })
	for k := range days {
		if beginsBadly(days[k:]) {
			return days[k].Day
		}
	}
	return ""
}

// beginsBadly judges the first days that together have enough answers.
func beginsBadly(days []wire.LiveDay) bool {
	var answers, right, auc, calibration float64
	for _, d := range days {
		weight := float64(d.Answers)
		answers += weight
		right += float64(d.Right)
		auc += float64(weight * aucOf(d))
		calibration += float64(weight * *d.Calibration)
		if answers >= minLiveAnswers {
			isBiased := calibration/answers > maxCalibration
			acceptsEverything := right == answers && calibration/answers > maxCalibration/2
			return acceptsEverything || auc/answers < reversedAUC || (isBiased && auc/answers < weakAUC)
		}
	}
	return false
}

// aucOf returns a day's AUC. A day with too few correct or wrong answers has none. It then counts as no better than chance
// if most answers are wrong, and otherwise with its share of correct answers, because easy days are normal.
func aucOf(d wire.LiveDay) float64 {
	const chance = 0.5
	if d.AUC != nil {
		return *d.AUC
	}
	return max(chance, float64(d.Right)/float64(d.Answers))
}
