package lake

import (
	"cmp"
	"slices"

	"cohort/dataplane"
)

// moveCorrected implements Events.MovesCorrected for a student's events, which must be in canonical order. The result is in
// that order too, and reuses the memory of rows.
func moveCorrected(rows []arrivedEvent) []arrivedEvent {
	if !hasMovedAnswer(rows) {
		return rows
	}
	slices.SortStableFunc(rows, func(a, b arrivedEvent) int { return cmp.Compare(a.Order, b.Order) })
	moved := map[Record]int{} // index in rows of the first record since the last move
	for k := range rows {
		record, _ := RecordOf(&rows[k].Event)
		earlier, isCorrection := moved[record]
		switch {
		case !isCorrection:
			moved[record] = k
		case rows[k].Moment() != rows[earlier].Moment():
			rows[k].Order = rows[earlier].Order
			moved[record] = k
		}
	}

	kept := rows[:0]
	for k := range rows {
		if record, _ := RecordOf(&rows[k].Event); k >= moved[record] {
			kept = append(kept, rows[k])
		}
	}
	slices.SortStableFunc(kept, func(a, b arrivedEvent) int { return cmp.Compare(a.Time, b.Time) })
	sortEvents(kept)
	return kept
}

// hasMovedAnswer reports whether two events have the same ID and different moments.
func hasMovedAnswer(rows []arrivedEvent) bool {
	moments := make(map[string]dataplane.Moment, len(rows))
	for k := range rows {
		e := &rows[k]
		if earlier, isRepeated := moments[e.ID]; isRepeated && earlier != e.Moment() {
			return true
		}
		moments[e.ID] = e.Moment()
	}
	return false
}
