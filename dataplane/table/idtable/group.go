package idtable

import (
	"iter"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// The contrast between a cell and the students' cells in its column.
const (
	weak   = 1 // the cell is unusual, as a long name or a missing value is
	medium = 2 // the students have proper names, and the cell has fewer words or is not a name
	strong = 3 // the students have codes such as 9a or 2026-06-30, and the cell has words
)

// shape has the traits of a cell that do not depend on its language. An empty cell has the zero shape.
type shape struct {
	words    int
	hasDigit bool // or an @
	isProper bool // has no digit, and ends like a proper name
}

func (s shape) isCode() bool { return s.hasDigit && s.words == 1 }

type cell struct {
	shape
	text string
}

var capitalisedEnd = regexp.MustCompile(`\p{Lu}(\S*\pL)?$`)

func newCell(text string) cell {
	hasDigit := strings.ContainsFunc(text, unicode.IsDigit) || strings.Contains(text, "@")
	return cell{shape{len(strings.Fields(text)), hasDigit, !hasDigit && capitalisedEnd.MatchString(text)}, text}
}

// A group is a set of entries that may be something other than students. The other entries are then the students. Several
// subtotals resemble each other, so comparing one row with all others would miss them.
type group struct {
	entries []entry
	members []int // ascending indexes of entries
}

// findGroups yields each entry alone, and each minority that has small numbers or words as IDs, or the same shape or text in a column.
func findGroups(entries []entry) iter.Seq[group] {
	keys := []func(e entry) any{
		func(e entry) any { return isSmall(e.count, entries) },
		func(e entry) any { return e.id.isCode() },
	}
	for k := 0; len(entries) > 0 && k < len(entries[0].others); k++ {
		keys = append(keys, func(e entry) any { return e.others[k].shape }, func(e entry) any { return e.others[k].text })
	}
	keys = append(keys, func(e entry) any { return e.Number })
	return func(yield func(group) bool) {
		for n, key := range keys {
			alike := map[any][]int{}
			for k, e := range entries {
				alike[key(e)] = append(alike[key(e)], k)
			}
			for k, e := range entries {
				members := alike[key(e)]
				isNew := members[0] == k && (len(members) > 1 || n == len(keys)-1)
				if isNew && 2*len(members) <= len(entries) && !yield(group{entries, members}) {
					return
				}
			}
		}
	}
}

// students yields the students, starting below the first member. A search for a similar row ends soonest among its neighbours.
func (g group) students(yield func(entry) bool) {
	for n := range g.entries {
		k := (g.members[0] + n) % len(g.entries)
		if _, isMember := slices.BinarySearch(g.members, k); !isMember && !yield(g.entries[k]) {
			return
		}
	}
}

// contrast returns the contrast of a member's cell, which is 0 if a student's cell has the same shape. cellOf selects the column.
func (g group) contrast(member entry, cellOf func(entry) cell) int {
	const minNames = 4 // fewer names often have the same shape by chance
	c := cellOf(member)
	var usual []shape
	for student := range g.students {
		s := cellOf(student).shape
		if s == c.shape {
			return 0
		}
		if s.words > 0 {
			usual = append(usual, s)
		}
	}
	allowsWords := func(s shape) bool { return s != usual[0] || !s.hasDigit || (c.hasDigit && c.words <= s.words) }
	allowsName := func(s shape) bool { return !s.isProper || (c.isProper && s.words <= c.words) }
	switch {
	case c.words > 0 && len(usual) > 1 && !slices.ContainsFunc(usual, allowsWords):
		return strong
	case c.words > 0 && len(usual) >= minNames && !slices.ContainsFunc(usual, allowsName):
		return medium
	}
	return weak
}

// contrastOfOthers returns the sum of the contrasts of a member's cells, except its ID.
func (g group) contrastOfOthers(member entry) (sum int) {
	for k := range member.others {
		sum += g.contrast(member, otherCell(k))
	}
	return sum
}

func idCell(e entry) cell { return e.id }

func otherCell(k int) func(entry) cell { return func(e entry) cell { return e.others[k] } }
