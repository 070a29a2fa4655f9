package erasure

import (
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// twinRecords maps the ID of an unfinished erasure record to the other records that share a masked ID with it. Such records are
// for spellings of one ID, which a dataset stores as one student. A search reports only one of them.
type twinRecords map[string][]string

func findTwinRecords(v *state.View) twinRecords {
	unfinished := map[string][]string{} // record IDs by hash of a masked ID
	for _, record := range v.ErasureSummary(nil).Unfinished {
		for _, masked := range record.Masked {
			unfinished[masked] = append(unfinished[masked], record.ID)
		}
	}
	if len(unfinished) == 0 {
		return nil
	}
	twins := twinRecords{}
	for _, record := range v.ForgottenStudents(nil) {
		for _, masked := range record.Masked {
			for _, id := range unfinished[masked] {
				if id != record.ID {
					twins[id] = append(twins[id], record.ID)
				}
			}
		}
	}
	return twins
}

// addTo returns found, and the twins of the records on which a version was trained. found has the sorted records that this pass
// has found in the version's data. The result omits the twins that the version already lists.
func (t twinRecords) addTo(found []string, version *wire.ModelVersion) []string {
	var listed []string
	if version.Remaining != nil {
		listed = version.Remaining.Students
	}
	isLearned := func(id string) bool {
		_, isFound := slices.BinarySearch(found, id)
		_, isListed := slices.BinarySearch(listed, id)
		return isFound || isListed
	}
	all := slices.Clone(found)
	for id, others := range t {
		if !isLearned(id) && slices.ContainsFunc(others, isLearned) {
			all = append(all, id)
		}
	}
	slices.Sort(all)
	return all
}
