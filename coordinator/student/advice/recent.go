package advice

import (
	"slices"

	"cohort/coordinator/student/progress"
)

const (
	// recentAnswers is how many of a student's last answers count as recent.
	recentAnswers = 100
	// minItemGap is the number of other questions that come between two questions on one item, if the request has any.
	minItemGap = 2
)

// itemRing holds the items of a student's recent answers.
type itemRing struct {
	added  int
	hashes [recentAnswers]uint64 // see hashItem
}

// hashItem identifies an item. It returns 0 for no item.
func hashItem(item string) uint64 {
	if item == "" {
		return 0
	}
	return Hash(progress.Key(item))
}

func (r *itemRing) add(item string) {
	r.hashes[r.added%recentAnswers] = hashItem(item)
	r.added++
}

// endsWith reports whether the last answer was to an item.
func (r *itemRing) endsWith(item string) bool {
	return item != "" && r.added > 0 && r.hashes[(r.added-1)%recentAnswers] == hashItem(item)
}

// ages has, for each candidate, the number of answers since its item was last answered. That is at most recentAnswers.
type ages []uint8

// agesOf returns the ages of the items with the given hashes.
func (r *itemRing) agesOf(items []uint64) ages {
	result := slices.Repeat(ages{recentAnswers}, len(items))
	if slices.Max(items) == 0 {
		return result
	}
	recent := make(map[uint64]uint8, recentAnswers)
	for k := max(r.added-recentAnswers, 0); k < r.added; k++ {
		recent[r.hashes[k%recentAnswers]] = uint8(r.added - 1 - k)
	}
	for k, item := range items {
		if age, isRecent := recent[item]; isRecent {
			result[k] = age
		}
	}
	return result
}

// wasJustAsked reports whether it is too early to repeat a candidate.
func (a ages) wasJustAsked(candidate int) bool { return a[candidate] < minItemGap }

// withoutRecent returns the candidates that are not recent. If all are recent, it returns the half that was asked longest ago.
func (a ages) withoutRecent(candidates []int) []int {
	fresh := without(candidates, func(k int) bool { return a[k] < recentAnswers })
	if len(fresh) > 0 || len(candidates) == 0 {
		return fresh
	}
	sorted := make(ages, len(candidates))
	for n, k := range candidates {
		sorted[n] = a[k]
	}
	slices.Sort(sorted)
	median := sorted[len(sorted)/2]
	return without(candidates, func(k int) bool { return a[k] < median })
}

// without returns the elements for which skip is false. It copies the list only if it removes an element.
func without[E any](list []E, skip func(E) bool) []E {
	if !slices.ContainsFunc(list, skip) {
		return list
	}
	return slices.DeleteFunc(slices.Clone(list), skip)
}
