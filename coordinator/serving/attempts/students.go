package attempts

import (
	"bytes"
	"context"
	"encoding/hex"
	"slices"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// HistoryOf returns a student's whole history in a scope. The result is not tied to a request, so From and End both
// equal the number of answers.
func (l *Log) HistoryOf(ctx context.Context, scope *Scope, student string) (*Recorded, error) {
	h, err := l.historyOf(ctx, l.State.Read(), scope, student)
	if err != nil {
		return nil, err
	}
	if h.scopeErr != nil {
		return nil, h.scopeErr
	}
	return h.whole()
}

// MaskedID returns a student's masked ID, or "" if the cluster has no audit key yet.
func (l *Log) MaskedID(student string) string {
	key := l.State.Read().AuditKey()
	if key == nil {
		return ""
	}
	return hex.EncodeToString(access.MaskStudent(key, student))
}

// Students returns a page of the students who have attempts, sorted by masked ID. after is the last masked ID of the
// previous page, or "" for the first page.
func (l *Log) Students(ctx context.Context, after string, limit int) (r wire.StudentsReply, err error) {
	from, err := hex.DecodeString(after)
	if err != nil || (len(from) != 0 && len(from) != access.MaskBytes) {
		return r, apiError(wire.CodeInvalid, "parameter \"after\" is not a masked student id: pass the value of \"next\" from the previous response")
	}
	v := l.State.Read()
	key := v.AuditKey()
	if key == nil {
		return r, apiError(wire.CodeConflict, "students cannot be listed until all coordinators run this release: check their releases with \"cohort node coordinators\"")
	}
	if err := l.updateForRequest(ctx, v); err != nil {
		return r, err
	}
	if err := l.index.maskWith(key); err != nil {
		return r, err
	}

	page, through, err := l.index.students(from, limit+1) // the extra student shows whether there is a next page
	if err != nil {
		return r, err
	}
	page = addTail(v, key, page, from, through)
	count := min(limit, len(page))
	r.Students = make([]wire.StudentSummary, 0, count)
	for _, s := range page[:count] {
		r.Students = append(r.Students, wire.StudentSummary{ID: hex.EncodeToString(s.mask), Answers: s.count, Last: s.last})
	}
	if len(page) > limit {
		r.Next = r.Students[limit-1].ID
	}
	return r, nil
}

// addTail merges the attempts that are not indexed yet into a page of students, and returns the page sorted by mask.
// key is the key for masking student IDs. The page has only masks that are greater than after. The index has all
// attempts up to the Seq through. The result may be longer than the page, because the tail may have new students.
func addTail(v *state.View, key []byte, page []maskedStudent, after []byte, through uint64) []maskedStudent {
	const onEarlierPage = -1
	indexed := len(page)      // page[:indexed] stays sorted while students are appended
	rowOf := map[string]int{} // each student's index in page, or onEarlierPage
	for _, a := range v.AttemptTail(0) {
		if a.Seq <= through || a.Student == "" {
			continue
		}
		row, seen := rowOf[a.Student]
		if !seen {
			student := maskedStudent{mask: access.MaskStudent(key, a.Student)}
			indexedRow, isIndexed := slices.BinarySearchFunc(page[:indexed], student, compareMasks)
			switch {
			case bytes.Compare(student.mask, after) <= 0:
				row = onEarlierPage
			case isIndexed:
				row = indexedRow
			default:
				row = len(page)
				page = append(page, student)
			}
			rowOf[a.Student] = row
		}
		if row == onEarlierPage {
			continue
		}

		summary := &page[row]
		if a.Seq <= summary.seq { // the index has counted this attempt already
			continue
		}
		summary.last = max(summary.last, a.Time)
		if a.Corrects == 0 {
			summary.count++
		}
	}
	slices.SortFunc(page, compareMasks)
	return page
}
