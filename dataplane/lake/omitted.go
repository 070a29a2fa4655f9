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

// countOmitted returns the value of Omitted for the records in Written.
func (e *Extraction) countOmitted(ctx context.Context, b Blobs) (total decision.Omitted, err error) {
	if e.Written == "" {
		return total, nil
	}
	records, err := ReadManifest(ctx, b, e.Written)
	if err != nil {
		return total, err
	}
	moves, err := e.readMoves(ctx, b, records)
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

// readMoves returns the answers that have moved among records, which is the manifest of Written.
func (e *Extraction) readMoves(ctx context.Context, b Blobs, records *Manifest) (Moves, error) {
	if e.Moved == 0 {
		return Moves{}, nil
	}
	owners := NewOwners("")
	defer owners.Close()
	owners.Rule = e.MoveRule
	return owners.FindStoredMoves(ctx, b, records)
}
