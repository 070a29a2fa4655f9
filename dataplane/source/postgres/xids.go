package postgres

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// New rows are found by transaction id. Each row has the id of the transaction that wrote it (its xmin). A transaction
// gets its id when it starts to write, but its rows become visible only when it commits. Rows with lower ids and lower
// keys may therefore appear after rows with higher ones. So a plan holds the set of transaction ids whose rows it
// covers:
//
//   - all ids below the snapshot's xmin, because these transactions have ended;
//   - above that, the ids of the rows that are visible in the snapshot.
//
// An increment consists of the rows in this set that were not in the previous plan's set. The function
// pg_visible_in_snapshot cannot be used instead, because it relies on a snapshot's list of running transactions. That
// list omits subtransactions (savepoints), and is empty on a standby. The ids of the visible rows are correct in both
// cases.
//
// xmin has only 32 bits. It is extended to 64 bits by counting backwards from the newest id, which is correct for the
// last 2³² transactions. An older row keeps its xmin, so it looks new once that number is reused. The next plan detects
// this, because the count of previously extracted rows has dropped. The result is the same as for an updated
// row, never a lost or repeated row.

// pgMaxSpans is the maximum number of transaction id spans in a plan.
const pgMaxSpans = 100_000

// pgSnapshot has the fields of pg_current_snapshot that are used, and the newest transaction id.
type pgSnapshot struct {
	xmin, xmax int64
	newest     int64 // the transaction ID that the SQL function age() measures from
	standby    bool  // the server is a standby
}

// parsePgSnapshot parses a snapshot, "xmin:xmax:list", and the result of age('3'::xid).
func parsePgSnapshot(text, age string) (s pgSnapshot, err error) {
	parts := strings.Split(text, ":")
	if len(parts) != 3 {
		return s, errors.New("cannot parse the server's snapshot")
	}
	var errs [3]error
	s.xmin, errs[0] = strconv.ParseInt(parts[0], 10, 64)
	s.xmax, errs[1] = strconv.ParseInt(parts[1], 10, 64)
	three, err := strconv.ParseInt(age, 10, 32)
	errs[2] = err
	if errors.Join(errs[:]...) != nil || s.xmin < 3 || s.xmax < s.xmin {
		return s, errors.New("cannot parse the server's snapshot")
	}
	low := uint32(three) + 3                      // low 32 bits of the newest id
	s.newest = s.xmax + int64(low-uint32(s.xmax)) // the newest id is not below xmax
	return s, nil
}

// xidSQL returns the SQL for a row's transaction id in 64 bits. age() gives the distance from the
// newest id as a signed 32-bit number.
func (s pgSnapshot) xidSQL() string {
	return fmt.Sprintf("(%d - (age(q.xmin)::bigint & 4294967295))", s.newest)
}

// xidSet is a set of transaction IDs. It contains every ID less than Below, and the IDs in the spans of Also.
type xidSet struct {
	Below int64      `json:"below"`
	Also  [][2]int64 `json:"also,omitempty"` // first and last ID of each span; spans are ascending, non-adjacent and at or above Below
}

// newXIDSet returns the set of all ids less than below, plus the ids in more, which must be sorted.
func newXIDSet(below int64, more []int64) xidSet {
	t := xidSet{Below: below}
	for _, id := range more {
		if k := len(t.Also) - 1; k >= 0 && t.Also[k][1]+1 >= id {
			t.Also[k][1] = id
		} else {
			t.Also = append(t.Also, [2]int64{id, id})
		}
	}
	return t
}

// containsSQL returns an SQL condition that tests whether a transaction id is in the set. id is an SQL expression. A
// nil set is empty.
func (t *xidSet) containsSQL(id string) string {
	if t == nil {
		return "false"
	}
	below := fmt.Sprintf("%s < %d", id, t.Below)
	if len(t.Also) == 0 {
		return "(" + below + ")"
	}
	spans := make([]string, len(t.Also))
	for k, s := range t.Also {
		spans[k] = fmt.Sprintf("[%d,%d]", s[0], s[1])
	}
	return fmt.Sprintf("(%s OR %s <@ '{%s}'::int8multirange)", below, id, strings.Join(spans, ","))
}

// check returns an error if the set is not valid.
func (t *xidSet) check() error {
	end := t.Below - 2
	for _, s := range t.Also {
		if s[0] < end+2 || s[1] < s[0] || s[1] == 1<<63-1 {
			return errors.New("its transactions are out of order")
		}
		end = s[1]
	}
	if t.Below < 3 || len(t.Also) > pgMaxSpans {
		return errors.New("its transaction list is invalid")
	}
	return nil
}

// parsePgIDs parses an array, "{1,2,3}", and sorts it. An empty text has no ids.
func parsePgIDs(text string) ([]int64, error) {
	text = strings.Trim(text, "{}")
	if text == "" {
		return nil, nil
	}
	parts := strings.Split(text, ",")
	ids := make([]int64, len(parts))
	for k, p := range parts {
		id, err := strconv.ParseInt(p, 10, 64)
		if err != nil {
			return nil, errors.New("cannot parse the server's list of transactions")
		}
		ids[k] = id
	}
	slices.Sort(ids)
	return ids, nil
}
