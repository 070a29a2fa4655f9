package lake

import (
	"cmp"
	"slices"

	"cohort/dataplane"
)

// foldCorrections implements Events.FoldsCorrections for a student's events, which must be in canonical order. The result is in
// that order too, and reuses the memory of rows.
func (m *recordMerger) foldCorrections(rows []arrivedEvent) []arrivedEvent {
	m.sole.fill(len(rows), func(k int) *dataplane.Event { return &rows[k].Event })
	if m.sole.all {
		return rows
	}
	slices.SortStableFunc(rows, func(a, b arrivedEvent) int { return cmp.Compare(a.Order, b.Order) })
	m.places = dataplane.Emptied(m.places)
	kept := rows[:0]
	for _, e := range rows {
		record, _ := RecordOf(&e.Event) // every attempt has an ID
		if k, isCorrection := m.places[record]; isCorrection {
			e.Order = kept[k].Order
			kept[k] = e
			continue
		}
		m.places[record] = len(kept)
		kept = append(kept, e)
	}
	slices.SortStableFunc(kept, func(a, b arrivedEvent) int { return cmp.Compare(a.Time, b.Time) })
	return kept
}
