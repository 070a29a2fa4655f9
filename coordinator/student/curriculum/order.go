package curriculum

import (
	"cmp"
	"slices"
)

const (
	// minAgreement is the fraction of the pairs of skills that students must have met in one order for that order to be
	// common. Students who meet the skills in random order agree on half of the pairs.
	minAgreement = 0.7
	// orderRounds is the number of iterations of the fit. Each carries information across one overlap between students.
	orderRounds = 50
	// pairWindow limits the pairs that are compared to skills that a student has met at most this far apart.
	pairWindow = 20
)

// commonOrder returns the skills in the order in which the students met them. If the students had no common order, it
// returns the skills unchanged, and false. Each path lists one student's skills in the order in which the student met
// them.
func commonOrder(skills []string, paths [][]string) (ordered []string, isCommon bool) {
	numbers := make(map[string]int, len(skills))
	for k, name := range skills {
		numbers[name] = k
	}
	var numberedPaths [][]int
	for _, path := range paths {
		var numberedPath []int
		for _, name := range path {
			if k, listed := numbers[name]; listed {
				numberedPath = append(numberedPath, k)
			}
		}
		if len(numberedPath) > 1 { // a single skill says nothing about the order
			numberedPaths = append(numberedPaths, numberedPath)
		}
	}

	positions := fitPositions(len(skills), numberedPaths)
	if agreementOf(positions, numberedPaths) < minAgreement {
		return skills, false
	}
	ordered = slices.Clone(skills)
	slices.SortStableFunc(ordered, func(a, b string) int { return cmp.Compare(positions[numbers[a]], positions[numbers[b]]) })
	return ordered, true
}

// fitPositions returns a position on a line for each skill. Each path lists skill numbers below skillCount, in the
// order in which one student met them.
//
// The fit assumes that a skill's position is the start of the path plus the skill's rank in the path, and uses
// alternating least squares. Each path has its own start, because a log often begins in the middle of a student's
// course. The mean rank of a skill would ignore that.
func fitPositions(skillCount int, paths [][]int) []float64 {
	positions := make([]float64, skillCount)
	starts := make([]float64, len(paths))
	for range orderRounds {
		// Place each skill at the mean of its positions on the students' paths.
		sums := make([]float64, skillCount)
		counts := make([]float64, skillCount)
		for student, path := range paths {
			for rank, skill := range path {
				sums[skill] += starts[student] + float64(rank)
				counts[skill]++
			}
		}
		for skill := range positions {
			positions[skill] = float64(skillCount) // a skill that was never met with another comes last
			if counts[skill] > 0 {
				positions[skill] = sums[skill] / counts[skill]
			}
		}

		// Shift each student's path to fit those positions.
		for student, path := range paths {
			sum := 0.0
			for rank, skill := range path {
				sum += positions[skill] - float64(rank)
			}
			starts[student] = sum / float64(len(path))
		}
	}
	return positions
}

// agreementOf returns the fraction of the pairs of skills that students have met in the order of the positions. It
// counts only the pairs that are at most pairWindow apart in a path, and returns 0 if there are none.
func agreementOf(positions []float64, paths [][]int) float64 {
	agreeing := 0
	pairs := 0
	for _, path := range paths {
		for k, skill := range path {
			for _, earlier := range path[max(0, k-pairWindow):k] {
				pairs++
				if positions[earlier] < positions[skill] {
					agreeing++
				}
			}
		}
	}
	return float64(agreeing) / float64(max(pairs, 1))
}
