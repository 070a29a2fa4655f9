package lake

import (
	"cmp"
	"context"
	"errors"

	"cohort/dataplane"
	"cohort/dataplane/decision"
)

// Extraction stores a copy of an extraction without the erased students, and returns its hash. Later extractions can
// continue from the copy. The hash is "" if no student remains.
func (e *Eraser) Extraction(ctx context.Context, hash string) (successor string, err error) {
	x, err := ReadExtraction(ctx, e.blobs, hash)
	if err != nil {
		return "", err
	}
	edited := false
	if e.EditExtraction != nil {
		if edited, err = e.EditExtraction(ctx, hash, x); err != nil {
			return "", err
		}
	}
	changed := *x
	changed.Dataset, err = e.dataset(ctx, x.Dataset, true)
	if err == nil && x.HasOmitted() {
		changed.Written, err = e.dataset(ctx, x.Written, false)
	}
	isUnchanged := changed.Dataset == x.Dataset && changed.Written == x.Written
	if edited && (isUnchanged || errors.Is(err, ErrNotFound)) {
		return WriteExtraction(ctx, e.blobs, x)
	}
	if err != nil || isUnchanged {
		return hash, err
	}
	if changed.Dataset == "" {
		if x.Omitted == (decision.Omitted{}) || changed.Written == "" {
			return "", nil
		}
		if changed.Dataset, err = e.writeEmptyLike(ctx, changed.Written); err != nil { // the other students' hidden answers remain
			return "", err
		}
	}
	written, err := e.dataset(ctx, cmp.Or(x.Written, x.Dataset), false)
	if err != nil {
		return "", err
	}
	changed.Written = written
	if written == changed.Dataset {
		changed.Written = ""
	}
	if err := e.dropMovesToErased(ctx, x, &changed); err != nil {
		return "", err
	}
	if decision.KeepsRecords(x.MoveRule) && x.HasOmitted() && !e.IsIncomplete(changed.Written) {
		if changed.Omitted, err = changed.countOmitted(ctx, e.blobs); err != nil {
			return "", err
		}
	}
	return WriteExtraction(ctx, e.blobs, &changed)
}

// writeEmptyLike stores a dataset without events that has the mask key of another dataset.
func (e *Eraser) writeEmptyLike(ctx context.Context, dataset string) (id string, err error) {
	m, err := ReadManifest(ctx, e.blobs, dataset)
	if err != nil {
		return "", err
	}
	return WriteManifest(ctx, e.blobs, &Manifest{Mask: m.Mask, Parts: make([]Part, len(m.Parts))})
}

// studentAnswer identifies an answer in a dataset.
type studentAnswer struct {
	student string
	key     dataplane.AnswerKey
}

// dropMovesToErased removes the older records of the answers that had moved to an erased student. The next extraction would otherwise
// return these answers to their former students. From feature level 27, markers take their place, so that a reread does not either.
func (e *Eraser) dropMovesToErased(ctx context.Context, x, changed *Extraction) error {
	if x.Moved == 0 || x.Written == "" || e.IsIncomplete(x.Written) {
		return nil
	}
	records, err := ReadManifest(ctx, e.blobs, x.Written)
	if err != nil {
		return err
	}
	versions, err := e.findMovesToErased(ctx, records, x.MoveRule)
	if err != nil || len(versions) == 0 {
		return err
	}
	changed.Moved -= int64(len(versions))
	isMarked := map[studentAnswer]bool{}
	changed.Written, err = e.rewriteAll(ctx, records, false, func(record *dataplane.Event) (stays bool) {
		answer := studentAnswer{record.Student, decision.MatchKey(record)}
		version, hasMoved := versions[answer]
		if !hasMoved {
			return true
		}
		*record = decision.NewMarker(record, decision.Moved)
		record.Updated = version.Updated
		record.File = version.File
		stays = decision.KeepsRecords(x.MoveRule) && !isMarked[answer]
		isMarked[answer] = true
		return stays
	})
	return err
}

// findMovesToErased returns the answers that have moved to an erased student, each with the version that has moved it.
func (e *Eraser) findMovesToErased(
	ctx context.Context, records *Manifest, rule decision.MoveRule,
) (map[studentAnswer]decision.Version, error) {
	owners := NewOwners("")
	defer owners.Close()
	owners.Rule = rule
	if _, err := owners.FindStoredMoves(ctx, e.blobs, records); err != nil {
		return nil, err
	}
	versions := map[studentAnswer]decision.Version{}
	hasMoved := owners.newMoveTest()
	for _, c := range owners.outdated {
		if hasMoved(c) && e.forgotten.FindMasked(records.Mask, owners.students[c.owner]) != "" {
			versions[studentAnswer{owners.students[c.student], c.key}] = c.version
		}
	}
	return versions, nil
}
