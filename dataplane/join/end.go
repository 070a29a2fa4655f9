package join

import (
	"hash/maphash"
	"slices"
	"strings"

	"cohort/dataplane/table/value"
)

// End recognises the attempts that follow an export, without keeping its rows.
type End struct {
	newest int64 // time of the last row
	recent []recentRow
	ids    []uint32 // hashID of each row, sorted
}

type recentRow struct {
	item         string
	matchesUntil int64 // the latest time of an attempt that can cancel the row
}

var idSeed = maphash.MakeSeed() //nolint:gochecknoglobals // constant within a process, which the hashes never leave

// hashID returns the same hash for an ID with and without collisionSuffix.
func hashID(id string) uint32 {
	id, _, _ = strings.Cut(id, collisionSuffix)
	return uint32(maphash.String(idSeed, id))
}

// End returns the end of the export.
func (x Export) End() End {
	if len(x.Rows) == 0 {
		return End{}
	}
	end := End{newest: x.Rows[len(x.Rows)-1].Time, recent: x.recentRows(), ids: make([]uint32, len(x.Rows))}
	for k := range x.Rows {
		end.ids[k] = hashID(x.Rows[k].ID)
	}
	slices.Sort(end.ids)
	return end
}

// Bytes returns the approximate memory usage.
func (e End) Bytes() int { return 4*cap(e.ids) + 64*cap(e.recent) }

// IsFollowedBy reports whether an attempt is certainly later than every exported answer and can match none of them. If such an
// attempt is also the student's newest, it only appends a step to the result of Join. A hash collision gives false.
func (e End) IsFollowedBy(a *Attempt) bool {
	if len(e.ids) == 0 {
		return true
	}
	if !value.IsPlausibleDate(a.Time) || a.Time <= e.newest || e.mayCancel(a) {
		return false
	}
	hasRow := func(id string) bool {
		_, found := slices.BinarySearch(e.ids, hashID(id))
		return found
	}
	return !hasRow(a.ID) && (a.Suffix == "" || !hasRow(a.StoredID(false)))
}

// mayCancel reports whether an attempt that is newer than all rows may still cancel an exported answer.
func (e End) mayCancel(a *Attempt) bool {
	isNear := func(r recentRow) bool { return a.Time <= r.matchesUntil && isSameItem(r.item, a.Item) }
	return slices.ContainsFunc(e.recent, isNear)
}

// recentRows returns the rows that an attempt after the newest row can cancel.
func (x Export) recentRows() (recent []recentRow) {
	newest := x.Rows[len(x.Rows)-1].Time
	for _, row := range slices.Backward(x.Rows) {
		if row.Time < newest-longestDay-tolerance {
			break
		}
		until := x.endOf(row.Time) + tolerance
		if until > newest && value.IsPlausibleDate(until) {
			recent = append(recent, recentRow{item: strings.Clone(row.Item), matchesUntil: until})
		}
	}
	return recent
}
