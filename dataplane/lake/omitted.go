package lake

import (
	"context"

	"cohort/dataplane"
	"cohort/dataplane/decision"
)

// HasOmitted reports whether Written may have records or students that Dataset lacks.
func (e *Extraction) HasOmitted() bool {
	return e.Written != "" && (e.Moved > 0 || e.Omitted != decision.Omitted{})
}

// ReadCorrected returns the answers that Dataset lacks because newer records have moved or withdrawn them. Such answers are not
// lost. It reads all stored records, and spills to dir.
func (e *Extraction) ReadCorrected(ctx context.Context, b Blobs, dir string) (Moves, error) {
	if !e.HasOmitted() {
		return Moves{}, nil
	}
	records, err := ReadManifest(ctx, b, e.Written)
	if err != nil {
		return Moves{}, err
	}
	corrected, err := e.readMoves(ctx, b, dir)
	if err != nil || e.Omitted.Markers == 0 {
		return corrected, err
	}
	if corrected.Keys == nil {
		corrected.Keys = map[string][]dataplane.AnswerKey{}
	}
	for k := range records.Parts {
		err := records.ReadPartStudents(ctx, b, k, func(student []dataplane.Event) error {
			corrected.AddWithdrawn(student)
			return nil
		})
		if err != nil {
			return Moves{}, err
		}
	}
	corrected.Sort()
	return corrected, nil
}

// countOmitted returns the value of Omitted for the records in Written.
func (e *Extraction) countOmitted(ctx context.Context, b Blobs) (total decision.Omitted, err error) {
	if e.Written == "" {
		return total, nil
	}
	moves, err := e.readMoves(ctx, b, "")
	if err != nil {
		return total, err
	}
	records, err := ReadManifest(ctx, b, e.Written)
	if err != nil {
		return total, err
	}
	for k := range records.Parts {
		err := records.ReadPartStudents(ctx, b, k, func(student []dataplane.Event) error {
			_, omitted := decision.Policy{}.Decide(student, moves)
			total.Add(omitted)
			return nil
		})
		if err != nil {
			return total, err
		}
	}
	return total, nil
}

// readMoves returns the answers in Written that have moved. It spills to dir.
func (e *Extraction) readMoves(ctx context.Context, b Blobs, dir string) (Moves, error) {
	if e.Moved == 0 || e.Written == "" {
		return Moves{}, nil
	}
	records, err := ReadManifest(ctx, b, e.Written)
	if err != nil {
		return Moves{}, err
	}
	owners := NewOwners(dir)
	defer owners.Close()
	owners.Rule = e.MoveRule
	return owners.FindStoredMoves(ctx, b, records)
}
