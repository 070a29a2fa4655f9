package erasure

import (
	"context"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/table"
	"cohort/dataplane/table/value"
)

// findOnlyInUploads sets OnlyInUploads in found, which has the other data of each student. It reads no upload if all students
// have other data.
func findOnlyInUploads(
	ctx context.Context, v *state.View, blobs lake.Blobs, students []wire.StudentToForget, found []wire.FoundStudent,
) error {
	wanted := map[string][]int{} // normalized ID → indexes in found
	for k, f := range found {
		if f.Attempts == 0 && len(f.Datasets) == 0 && !f.Forgotten {
			id := value.ID(students[k].Student)
			wanted[id] = append(wanted[id], k)
		}
	}
	if len(wanted) == 0 {
		return nil
	}
	visit := func(id string, from table.IDSource) {
		for _, k := range wanted[id] {
			if from == table.FromColumn || (from == table.FromAccountName && !students[k].Exact) {
				found[k].OnlyInUploads = true
			}
		}
	}
	for hash, u := range listUploads(v) {
		for _, m := range u.mappings {
			m.MayBeWrong = false // a match outside the student column must not hide a mistyped ID
			err := m.visitIDs(ctx, blobs, hash, visit)
			if err != nil && !isUnreadable(err) && !isMissing(err) {
				return err
			}
		}
	}
	return nil
}
