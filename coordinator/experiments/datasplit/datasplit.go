// Package datasplit assigns a dataset's students to the parts of a job's split. Training and exports share it, so that
// another model can be compared on the same students.
package datasplit

import (
	"context"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane/export"
	"cohort/dataplane/lake"
	"cohort/dkt/sequence"
)

// PartByStudent returns a function that maps a student to a part of the split. folds is the content hash of a fold
// table. If it is empty, students are assigned by a hash of their ID instead. The function returns false for a student
// who is not in the table.
func PartByStudent(
	ctx context.Context, b lake.Blobs, folds string, s wire.Split,
) (func(student string) (sequence.Part, bool), error) {
	if folds == "" {
		return func(student string) (sequence.Part, bool) {
			return sequence.PartByHash(student, s.Seed, s.Test, s.Valid), true
		}, nil
	}
	table, err := lake.ReadFolds(ctx, b, folds)
	if err != nil {
		return nil, fmt.Errorf("load folds: %w", err)
	}
	return func(student string) (sequence.Part, bool) {
		fold, ok := table.Fold(student)
		// With a fold table, s.Test and s.Valid are fold numbers instead of fractions.
		return sequence.PartByFold(fold, int(s.Test), int(s.Valid)), ok
	}, nil
}

// ForExport returns the split of exported answers. folds is as for PartByStudent. A split by time needs its cut; without a
// cut, no answer has a part.
func ForExport(ctx context.Context, b lake.Blobs, folds string, s wire.Split, cut *lake.Cut) (*export.Split, error) {
	partOf, err := PartByStudent(ctx, b, folds, s)
	if err != nil {
		return nil, err
	}
	lacksCut := s.ByTime() && cut == nil
	namePart := func(student string) string {
		part, ok := partOf(student)
		if !ok || lacksCut {
			return ""
		}
		return part.String()
	}
	return &export.Split{PartOf: namePart, Cut: cut}, nil
}
