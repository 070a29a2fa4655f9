package join

import (
	"hash/maphash"
	"slices"
	"strings"

	"cohort/dataplane/table/value"
)

// End recognises the attempts that follow an export, without keeping its rows.
type End struct {
	latest int64    // see Export.latestMatchTime
	ids    []uint32 // hashID of each row
}

var idSeed = maphash.MakeSeed()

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
	end := End{latest: x.latestMatchTime(), ids: make([]uint32, len(x.Rows))}
	for k := range x.Rows {
		end.ids[k] = hashID(x.Rows[k].ID)
	}
	return end
}

// Bytes returns the approximate memory usage.
func (e End) Bytes() int { return 4 * cap(e.ids) }

// IsFollowedBy reports whether an attempt is certainly later than every exported answer and can match none of them. If such an
// attempt is also the student's newest, it only appends a step to the result of Join. A hash collision gives false.
func (e End) IsFollowedBy(a *Attempt) bool {
	if len(e.ids) == 0 {
		return true
	}
	if !value.IsPlausibleDate(a.Time) || a.Time <= e.latest {
		return false
	}
	hasRow := func(id string) bool { return slices.Contains(e.ids, hashID(id)) }
	return !hasRow(a.ID) && (a.Suffix == "" || !hasRow(a.StoredID(false)))
}

// latestMatchTime returns the latest time of an attempt that can cancel an exported answer.
func (x Export) latestMatchTime() int64 {
	newest := x.Rows[len(x.Rows)-1].Time
	latest := newest
	for _, row := range slices.Backward(x.Rows) {
		if row.Time < newest-longestDay {
			break
		}
		latest = max(latest, x.endOf(row.Time))
	}
	return latest + tolerance
}
