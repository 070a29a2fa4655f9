package blobrefs

import (
	"slices"

	"cohort/coordinator/cluster/state"
)

// Dependents returns hash and the hashes of the manifests that are unusable without that blob, sorted. It considers the
// manifests visited by the last call of List. An extraction remains usable without its rejected rows and without
// earlier extractions.
func (l *Lister) Dependents(hash string) []string {
	users := map[string][]string{}
	for from, links := range l.manifests {
		for _, to := range links {
			if from.format == plan || from.format == baseExtraction || (from.format == extraction && to.format != partList && to.format != plan) {
				continue
			}
			users[to.hash] = append(users[to.hash], from.hash)
		}
	}
	found := []string{hash}
	for k := 0; k < len(found); k++ {
		found = append(found, users[found[k]]...)
		delete(users, found[k])
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// Restorable returns the written-off blobs that may be restored from a backup. A blob is not restorable if an erasure
// ran after its write-off, because the blob may contain the erased student. A blob that holds journal records is always
// restorable, because the journal is not served until the student has been erased from it.
func Restorable(v *state.View) (blobs []Blob) {
	lastErasure := v.ErasedThrough()
	if len(v.ErasureSummary(nil).Unfinished) > 0 {
		lastErasure = v.Index() + 1
	}
	for _, w := range v.WrittenOffBlobs() {
		if v.HasJournalRecords(w.Hash) || (w.CreateIndex > lastErasure && !v.IsErased(w.Hash)) {
			blobs = append(blobs, Blob{Hash: w.Hash, What: w.What})
		}
	}
	return blobs
}
