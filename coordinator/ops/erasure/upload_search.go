package erasure

import (
	"context"
	"errors"
	"fmt"
	"io"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
)

// verdict is the result of searching an upload. The highest verdict of its mappings counts.
type verdict int

const (
	uploadClean      verdict = iota
	uploadUnreadable         // a part of the file cannot be searched
	uploadSuspect            // an erased ID occurs, but it may mean something else
	uploadProven             // the student column has an erased student
)

// verdictKey identifies a search whose verdict stays the same until another student is erased.
type verdictKey struct {
	mappingKey
	hash         string
	mayBeWrong   bool
	isSuperseded bool
	students     int // the number of wanted students
}

// wantedStudents are the students for whom an upload is searched.
type wantedStudents struct {
	*wire.ForgottenSet
	count int
}

// findErasableUploads returns the uploads that must be deleted, with their verdicts.
func (s *search) findErasableUploads(ctx context.Context, v *state.View, uploads uploadList) (map[string]verdict, error) {
	s.cleanFiles(v) // also resets s.verdicts
	erasures := v.ErasureSummary(nil)
	all := wantedStudents{erasures.Set, erasures.Count}
	pending := wantedStudents{wire.NewForgottenSet(erasures.Unfinished), len(erasures.Unfinished)}

	erasable := map[string]verdict{}
	for hash, u := range uploads {
		wanted := all
		if u.isAwaited { // the first run skips the students who are already erased, and leaves a dataset to continue from
			wanted = pending
		}
		if wanted.count == 0 {
			continue
		}
		found, err := s.judgeUpload(ctx, hash, u, wanted)
		if err != nil {
			return nil, err
		}
		if found > uploadUnreadable || (found == uploadUnreadable && pending.count > 0) {
			erasable[hash] = found
		}
	}
	return erasable, nil
}

// judgeUpload searches an upload with each of its mappings.
func (s *search) judgeUpload(ctx context.Context, hash string, u *upload, wanted wantedStudents) (verdict, error) {
	highest := uploadClean
	for _, m := range u.mappings {
		// Once an import has succeeded, a failed import's mapping only adds the IDs in its own student column.
		isSuperseded := m.MayBeWrong && len(u.readBy) > 0
		key := verdictKey{mappingKey: m.key(), hash: hash, mayBeWrong: m.MayBeWrong, isSuperseded: isSuperseded, students: wanted.count}
		found, isKnown := s.verdicts[key]
		if !isKnown {
			var err error
			found, err = s.judgeMapping(ctx, key, m, wanted)
			if isMissing(err) { // not remembered, because the file may be uploaded again
				return max(highest, uploadUnreadable), nil
			}
			if err != nil {
				return 0, err
			}
			s.verdicts[key] = found
		}
		highest = max(highest, found)
	}
	return highest, nil
}

// judgeMapping reads an upload until its verdict cannot rise any further.
func (s *search) judgeMapping(ctx context.Context, key verdictKey, m uploadMapping, wanted wantedStudents) (verdict, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	limit := uploadProven
	if m.MayBeWrong {
		limit = uploadSuspect
	}
	m.MayBeWrong = m.MayBeWrong && !key.isSuperseded
	found := uploadClean
	err := m.visitIDs(ctx, s.blobs, key.hash, func(id string, from table.IDSource) {
		switch {
		case from == table.FromText && key.isSuperseded, !wanted.Has(id), from == table.FromAccountName && wanted.IsExact(id):
		case from == table.FromText:
			found = max(found, uploadSuspect)
		default:
			found = limit
		}
		if found == limit {
			stop()
		}
	})
	switch {
	case found == limit, isUnreadable(err) && key.isSuperseded:
		return found, nil
	case isUnreadable(err):
		return max(found, uploadUnreadable), nil
	}
	return found, err
}

// visitIDs runs the mapping's search on a stored upload.
func (m *uploadMapping) visitIDs(ctx context.Context, blobs lake.Blobs, hash string, visit func(string, table.IDSource)) error {
	open := func(ctx context.Context) (io.ReadCloser, error) { return blobs.Get(ctx, hash) }
	file := decode.File{Name: m.File, Encoding: m.Encoding, Open: open}
	err := m.Run(ctx, file, visit)
	if errors.Is(err, lake.ErrCorrupt) { // the failed read has repaired the blob if another coordinator has a good copy
		err = m.Run(ctx, file, visit)
	}
	if err != nil {
		return fmt.Errorf("search upload %s: %w", hash, err)
	}
	return nil
}

func isUnreadable(err error) bool {
	_, isInput := errors.AsType[*dataplane.InputError](err)
	return isInput
}

func isMissing(err error) bool { return isGone(err) || errors.Is(err, lake.ErrCorrupt) }
