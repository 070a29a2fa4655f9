package erasure

import (
	"context"
	"log/slog"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/dataplane/lake"
)

// search holds the state that the leader keeps from one erasure pass to the next. It is not safe for concurrent use.
type search struct {
	blobs   lake.Blobs
	seqsOf  func(ctx context.Context, mask []byte) ([]uint64, error) // looks up a student in the attempt index; nil if there is no index
	log     *slog.Logger                                             // required if seqsOf is set
	metrics *metrics

	clean    map[string]bool // blobs that are known to contain no erased student
	cleanFor []string        // digest of the erased students and hashes of the written-off blobs; clean is reset when they change

	verdicts map[verdictKey]verdict // results of the searches of uploads; reset together with clean

	// postponed has the files whose removal had to wait; see removableFiles. The state may no longer refer to them. If the
	// leader changes, the disk cleanup deletes them as unreferenced blobs.
	postponed []string
}

// cleanFiles returns the blobs in which earlier passes found none of the erased students of v. A blob's content never
// changes, so a later pass need not read it again.
func (s *search) cleanFiles(v *state.View) map[string]bool {
	key := []string{v.ErasureSummary(nil).Digest}
	for _, w := range v.WrittenOffBlobs() {
		key = append(key, w.Hash)
	}
	if s.clean == nil || !slices.Equal(key, s.cleanFor) {
		s.clean = map[string]bool{}
		s.verdicts = map[verdictKey]verdict{}
		s.cleanFor = key
	}
	return s.clean
}
