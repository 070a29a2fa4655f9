package join

import (
	"slices"
	"strings"

	"cohort/dataplane"
)

// idIndex finds the rows of an export by their IDs.
type idIndex struct {
	first         map[string]int // the first row with each ID
	next          []int          // by row: the next row with its ID, or None
	isUnique      []bool         // by row: it has an ID that no other row has
	hasCollisions bool           // an ID ends in collisionSuffix
}

func indexIDs(rows []dataplane.Event) idIndex {
	x := idIndex{first: make(map[string]int, len(rows)), next: make([]int, len(rows)), isUnique: make([]bool, len(rows))}
	for row := range slices.Backward(rows) {
		id := rows[row].ID
		if id == "" {
			continue
		}
		next := x.firstRow(id)
		if next == None {
			x.isUnique[row] = true
		} else {
			x.isUnique[next] = false
		}
		x.next[row] = next
		x.first[id] = row
		x.hasCollisions = x.hasCollisions || strings.HasSuffix(id, collisionSuffix)
	}
	return x
}

// firstRow returns the first row with an ID, or None.
func (x *idIndex) firstRow(id string) int {
	if row, ok := x.first[id]; ok {
		return row
	}
	return None
}

// spellingsOf returns the IDs that an attempt may have in the export, the most specific first. "" matches no row.
func (x *idIndex) spellingsOf(a *Attempt) [3]string {
	colliding := ""
	if x.hasCollisions {
		colliding = a.StoredID(true)
	}
	return [3]string{colliding, a.StoredID(false), a.ID}
}
