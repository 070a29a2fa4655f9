package idtable

import "slices"

// findTotal returns the number of a member that may be a total, or 0.
func (g group) findTotal() int64 {
	counting := g.findCounting()
	for _, k := range counting {
		if g.isTotal(k, len(counting) > 1) {
			return g.entries[k].Number
		}
	}
	// A footer's count may be out of date, or may count only some students.
	last := g.entries[len(g.entries)-1]
	isFooter := slices.Contains(g.members, len(g.entries)-1) && last.count > 0
	standsOut := isFooter && isSmall(last.count, g.entries) && g.countSmallStudents() == 0
	if (isFooter && last.HasTotalLabel) || (standsOut && g.contrastOfOthers(last) >= strong) {
		return last.Number
	}
	return 0
}

// findCounting returns the members whose IDs count the students above or below them, up to the next member or to the table's end.
// It returns none if other members count nothing, except in consecutive rows such as a footer.
func (g group) findCounting() (counting []int) {
	students := len(g.entries) - len(g.members)
	bounds := slices.Concat([]int{-1}, g.members, []int{len(g.entries)})
	sum := 0
	for n, k := range g.members {
		count := g.entries[k].count
		sum += count
		counts := []int{k - n, students - (k - n), k - bounds[n] - 1, bounds[n+2] - k - 1}
		if k == len(g.entries)-1 {
			counts = append(counts, len(g.countTexts(idCell)))
		}
		if count > 0 && slices.Contains(counts, count) && !g.continuesNumbering(k) {
			counting = append(counting, k)
		}
	}
	areConsecutive := len(g.members) > 1 && slices.Max(g.members)-g.members[0] == len(g.members)-1
	switch {
	case len(counting) == len(g.members), areConsecutive && 2*len(counting) >= len(g.members):
		return counting
	case areConsecutive && sum == students: // such as "Boys" and "Girls"
		return g.members[:1]
	}
	return nil
}

// continuesNumbering reports whether an ID stands between its two neighbouring numbers, as 4 does in 3, 4, 5.
func (g group) continuesNumbering(k int) bool {
	return 0 < k && k < len(g.entries)-1 && (g.entries[k-1].count-g.entries[k].count)*(g.entries[k+1].count-g.entries[k].count) == -1
}

// isTotal reports whether the member with index k, whose ID counts students, is unlike a student. Where students are numbered
// from 1, most tables have a student whose ID equals the number of rows above or below. A total therefore needs two further signs.
// hasPeers is true if other members count students too.
func (g group) isTotal(k int, hasPeers bool) bool {
	const minSigns = 2
	e := g.entries[k]
	fillsNumbering := !slices.ContainsFunc(slices.Collect(g.students), func(student entry) bool { // the IDs run from 1 without a gap
		return student.count == 0 || student.count > len(g.entries) || student.count == e.count
	})
	contrast := g.contrastOfOthers(e)
	if e.HasTotalLabel || (contrast >= strong && !fillsNumbering) {
		return true
	}
	alike, names, newCategories := g.compareValues(e)
	unlike := contrast + newCategories
	small := g.countSmallStudents()
	standsOut := small == 0 || g.breaksOrder(k)
	mayBeLabel := names == 1 && countValues(e.Cells...) == 2 // only the ID can tell such a row from a student
	if (unlike == 0 || alike > unlike) && (!mayBeLabel || !standsOut) {
		return false
	}
	isAtEnd := k == len(g.entries)-1 || (k == 0 && (alike == 0 || mayBeLabel))
	isRare := 3*(small+1) <= len(g.entries) // few students have an ID that could be a count
	return unlike+countTrue(isAtEnd, standsOut || isRare, hasPeers)-countTrue(fillsNumbering, e.count == 1) >= minSigns
}

// compareValues counts a member's other values that look like a student's, and the names among them that no student has. A new
// text in a column where the students share a few values, such as classes, counts as a new category instead.
func (g group) compareValues(member entry) (alike, names, newCategories int) {
	for k, c := range member.others {
		texts := g.countTexts(otherCell(k))
		isNew := c.words > 0 && !c.hasDigit && texts[c.text] == 0
		switch {
		case isNew && len(g.entries)-len(g.members)-texts[""] > 2*len(texts):
			newCategories++
		case c.words > 0 && g.contrast(member, otherCell(k)) == 0:
			alike++
			names += countTrue(isNew)
		}
	}
	return alike, names, newCategories
}

// countTexts returns the number of students with each text in a column.
func (g group) countTexts(cellOf func(entry) cell) map[string]int {
	texts := map[string]int{}
	for student := range g.students {
		texts[cellOf(student).text]++
	}
	return texts
}

// isSmall reports whether a number has about the size of a count of the entries.
func isSmall(number int, entries []entry) bool {
	const margin = 5 // with a lower margin, the lowest of some random IDs often stands out
	return number > 0 && number <= margin*len(entries)
}

func (g group) countSmallStudents() int {
	return countFunc(slices.Collect(g.students), func(e entry) bool { return isSmall(e.count, g.entries) })
}

// breaksOrder reports whether the students are sorted by number, and the member with index k is out of order.
func (g group) breaksOrder(k int) bool {
	const minSorted = 4 // fewer IDs are often sorted by chance
	byNumber := func(a, b entry) int { return a.count - b.count }
	students := slices.SortedFunc(g.students, func(a, b entry) int { return int(a.Number - b.Number) })
	neighbours := g.entries[max(0, k-1):min(k+2, len(g.entries))]
	return len(students) >= minSorted && slices.IsSortedFunc(students, byNumber) && !slices.IsSortedFunc(neighbours, byNumber)
}

func countTrue(signs ...bool) int { return countFunc(signs, func(sign bool) bool { return sign }) }
