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
// returns the skills unchanged, and false.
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
		if len(numberedPath) > 1 {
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

// fitPositions places the skills on a line, by alternating least squares. A student's path may begin anywhere on the line,
// because a log often starts in the middle of some students' course. The mean rank of a skill would ignore that.
func fitPositions(skills int, paths [][]int) []float64 {
	positions := make([]float64, skills)
	starts := make([]float64, len(paths))
	for range orderRounds {
		// Place each skill at the mean of its positions on the students' paths.
		sums := make([]float64, skills)
		counts := make([]float64, skills)
		for student, path := range paths {
			for rank, skill := range path {
				sums[skill] += starts[student] + float64(rank)
				counts[skill]++
			}
		}
		for skill := range positions {
			positions[skill] = float64(skills) // a skill that was never met with another comes last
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

// agreementOf returns the fraction of the pairs of skills that students have met in the order of the positions.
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
