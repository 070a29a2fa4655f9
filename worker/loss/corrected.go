package loss

import (
	"context"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/decision"
	"cohort/dataplane/lake"
)

// ReadCorrected returns the answers that an extraction's dataset lacks because newer records have moved or withdrawn them. Such
// answers are not lost. It reads all stored records, and spills to dir.
func ReadCorrected(ctx context.Context, b lake.Blobs, dir string, e *lake.Extraction) (lake.Moves, error) {
	if !e.HasOmitted() {
		return lake.Moves{}, nil
	}
	records, err := lake.ReadManifest(ctx, b, e.Written)
	if err != nil {
		return lake.Moves{}, err
	}
	corrected, err := ReadMoves(ctx, b, dir, e)
	if err != nil || e.Omitted.Markers == 0 {
		return corrected, err
	}
	if corrected.Keys == nil {
		corrected.Keys = map[string][]dataplane.AnswerKey{}
	}
	for k := range records.Parts {
		err := records.ReadPartStudents(ctx, b, k, func(student []dataplane.Event) error {
			addWithdrawn(corrected.Keys, student)
			return nil
		})
		if err != nil {
			return lake.Moves{}, err
		}
	}
	for _, keys := range corrected.Keys {
		slices.SortFunc(keys, decision.CompareKeys)
	}
	return corrected, nil
}

// ReadMoves is like ReadCorrected, but returns only the moved answers.
func ReadMoves(ctx context.Context, b lake.Blobs, dir string, e *lake.Extraction) (lake.Moves, error) {
	if e.Moved == 0 || e.Written == "" {
		return lake.Moves{}, nil
	}
	records, err := lake.ReadManifest(ctx, b, e.Written)
	if err != nil {
		return lake.Moves{}, err
	}
	owners := lake.NewOwners(dir)
	defer owners.Close()
	owners.Rule = e.MoveRule
	return owners.FindStoredMoves(ctx, b, records)
}

// addWithdrawn appends the answers that a student's markers have withdrawn or replaced to that student's keys.
func addWithdrawn(keys map[string][]dataplane.AnswerKey, records []dataplane.Event) {
	markers := decision.FindMarkers(records)
	for k := range records {
		e := &records[k]
		replacesAnswer := e.State == decision.Withdrawn || e.State == decision.Moved
		if !replacesAnswer && !markers.Withdraws(e) {
			continue
		}
		key := decision.MatchKey(e)
		key.ID = strings.Clone(key.ID)
		key.Item = strings.Clone(key.Item)
		student := strings.Clone(e.Student)
		keys[student] = append(keys[student], key)
	}
}
