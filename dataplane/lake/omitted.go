package lake

import (
	"context"
	"strings"

	"cohort/dataplane"
)

// HasOmitted reports whether Written may have records or students that Dataset lacks.
func (e *Extraction) HasOmitted() bool {
	return e.Written != "" && (e.Moved > 0 || e.Omitted != Omitted{})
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
	corrected, err := e.ReadMoves(ctx, b, dir)
	if err != nil || e.Omitted.Markers == 0 {
		return corrected, err
	}
	if corrected.Keys == nil {
		corrected.Keys = map[string][]dataplane.AnswerKey{}
	}
	for k := range records.Parts {
		if err := records.ReadPartStudents(ctx, b, k, corrected.addWithdrawn); err != nil {
			return Moves{}, err
		}
	}
	corrected.sort()
	return corrected, nil
}

// ReadMoves returns the answers in Written that have moved. It spills to dir.
func (e *Extraction) ReadMoves(ctx context.Context, b Blobs, dir string) (Moves, error) {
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

// addWithdrawn adds the answers that a student's markers have withdrawn or replaced. Its error is always nil.
func (m Moves) addWithdrawn(records []dataplane.Event) error {
	markers := FindMarkers(records)
	for k := range records {
		e := &records[k]
		replacesAnswer := e.State == dataplane.Withdrawn || e.State == dataplane.Moved
		if !replacesAnswer && !markers.Withdraws(e) {
			continue
		}
		key := MatchKey(e)
		key.ID = strings.Clone(key.ID)
		key.Item = strings.Clone(key.Item)
		student := strings.Clone(e.Student)
		m.Keys[student] = append(m.Keys[student], key)
	}
	return nil
}
