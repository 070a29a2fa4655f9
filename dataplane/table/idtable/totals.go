package idtable

import "slices"

// findTotal returns the number of a row that may be a total, or 0. Where students are numbered from 1, many tables have a student
// whose ID happens to count the rows above it. A total must therefore also be unlike the students.
func findTotal(entries []entry) int64 {
	isCount := markCounts(entries)
	last := len(entries) - 1
	var students []entry
	for k, e := range entries {
		if isCount[k] && e.count == k && 2*k > last { // the rows below a grand total may belong to the footer
			break
		}
		if !isCount[k] { // subtotals resemble each other, so none may count as a student
			students = append(students, e)
		}
	}
	if len(students) == 0 {
		return 0
	}
	p := newProfile(students)
	const minSorted = 4 // fewer IDs are often sorted by chance
	isSorted := len(students) >= minSorted && slices.IsSortedFunc(students, compareCounts)
	isLarge := areLarge(students)
	for k, e := range entries {
		if e.HasTotalLabel && isCode(e.id) && (isCount[k] || k == last) {
			return e.Number
		}
		if !isCount[k] || (e.count == 1 && k < last) { // a subtotal of 1 has further subtotals below it
			continue
		}
		like, unlike := p.compare(e)
		mayBeLabel := like == 0 && countValues(e.others...) == 1 // only the ID can tell such a row from a student
		breaksOrder := isSorted && !slices.IsSortedFunc(entries[max(0, k-1):min(k+1, last)+1], compareCounts)
		if (unlike > 0 && unlike >= like) || (mayBeLabel && (isLarge || breaksOrder)) {
			return e.Number
		}
	}
	return 0
}

// markCounts reports for each entry whether its ID may count other IDs.
func markCounts(entries []entry) []bool {
	isCount := make([]bool, len(entries))
	last := len(entries) - 1
	footer := findFooter(entries)
	students := map[string]bool{}
	for k, e := range entries {
		previous := k - e.count - 1 // a subtotal counts the rows since the header or the previous subtotal
		isSubtotal := previous == -1 || (previous >= 0 && isCount[previous])
		isGrandTotal := k == last && e.count == len(students)
		isTopTotal := k == 0 && (e.count == footer-1 || (e.count == last-1 && e.id == entries[last].id))
		isCount[k] = k >= footer || (mayCount(entries, k) && (isSubtotal || isGrandTotal || isTopTotal))
		if !isCount[k] {
			students[e.id] = true
		}
	}
	return isCount
}

// findFooter returns the index at which small numbers end the table, or len(entries). The numbers must add up to the number of
// rows above them, as those of boys and girls do, or stand out among large IDs, as an outdated count does.
func findFooter(entries []entry) int {
	footer := len(entries)
	sum := 0
	for sum != footer && mayCount(entries, footer-1) && entries[footer-1].count < footer {
		footer--
		sum += entries[footer].count
	}
	if sum == footer || areLarge(entries[:footer]) {
		return footer
	}
	return len(entries)
}

// mayCount reports whether an ID is a positive number that does not continue a numbering, as 4 does in 3, 4, 5.
func mayCount(entries []entry, k int) bool {
	n := entries[k].count
	return n > 0 && (k == 0 || k == len(entries)-1 || (entries[k-1].count-n)*(entries[k+1].count-n) != -1)
}

// areLarge reports whether no ID is a number of about the size of a count of the students.
func areLarge(students []entry) bool {
	const margin = 5 // with a lower margin, the lowest of some random IDs often stands out
	return !slices.ContainsFunc(students, func(e entry) bool { return e.count > 0 && e.count <= margin*len(students) })
}

func compareCounts(a, b entry) int { return a.count - b.count }
