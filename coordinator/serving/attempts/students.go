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
// equal the number of answers. An erased student has no answers, even if the index still has them.
func (l *Log) HistoryOf(ctx context.Context, scope *Scope, student string) (*Recorded, error) {
	v := l.State.Read()
	if v.IsForgotten(student) {
		empty := history{index: l.index, Student: student, scope: scope}
		return empty.whole()
	}
	h, err := l.historyOf(ctx, v, scope, student)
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
// previous page, or "" for the first page. It omits erased students.
func (l *Log) Students(ctx context.Context, after string, limit int) (r wire.StudentsReply, err error) {
	from, err := hex.DecodeString(after)
	if err != nil || (len(from) != 0 && len(from) != access.MaskBytes) {
		return r, apiError(wire.CodeInvalid, "parameter \"after\" is not a masked student id: pass the value of \"next\" from the previous response")
	}
	v := l.State.Read()
	key := v.AuditKey()
	if key == nil {
		return r, apiError(wire.CodeConflict, "students cannot be listed while the cluster is starting: try again shortly")
	}
	if err := l.updateForRequest(ctx, v); err != nil {
		return r, err
	}
	if err := l.useMaskKey(ctx, key); err != nil {
		return r, err
	}

	page, through, err := l.indexedStudents(v, from, limit+1) // the extra student shows whether there is a next page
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

// indexedStudents is like index.students, but omits erased students. It may return more than limit students.
func (l *Log) indexedStudents(v *state.View, after []byte, limit int) (page []maskedStudent, through uint64, err error) {
	if l.IsIndexClean != nil && l.IsIndexClean(v) {
		return l.index.students(after, limit)
	}
	// Each try starts over, because the page and through must come from one snapshot of the index.
	for size := limit; ; size *= 2 {
		page, through, err = l.index.students(after, size)
		if err != nil {
			return nil, 0, err
		}
		isLastPage := len(page) < size
		page, err = l.withoutErased(v, page)
		if err != nil || isLastPage || len(page) >= limit {
			return page, through, err
		}
	}
}

// withoutErased returns the students of a page who are not erased. It compares IDs rather than masks, because an erasure
// may have no wire.ErasureLookup, and covers several spellings of an ID.
func (l *Log) withoutErased(v *state.View, page []maskedStudent) (kept []maskedStudent, err error) {
	ids, err := l.index.idsOf(page)
	if err != nil {
		return nil, err
	}
	for k, id := range ids {
		if id != "" && !v.IsForgotten(id) {
			kept = append(kept, page[k])
		}
	}
	return kept, nil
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
