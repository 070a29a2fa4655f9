package attempts

import (
	"context"
	"errors"

	"cohort/coordinator/cluster/boltsum"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// WritePlaceholder stores a replacement for a lost segment. Its attempts are empty, like those of erased students, so
// that every later attempt keeps its position in the log.
func WritePlaceholder(ctx context.Context, blobs lake.Blobs, lost wire.AttemptSegment) (wire.AttemptSegment, error) {
	empty := make([]wire.Attempt, lost.Last-lost.First+1)
	for k := range empty {
		empty[k].Seq = lost.First + uint64(k)
	}
	return WriteSegment(ctx, blobs, empty)
}

// addToIndex adds attempts to an index. If a segment has been written off as lost, a correction may refer to an entry
// that no longer exists. addToIndex therefore points each correction at the newest remaining entry with the same ID, or
// makes it an ordinary answer if there is none. It modifies the attempts in place.
func (l *Log) addToIndex(to index, attempts []wire.Attempt) (err error) {
	if l.State.Read().AttemptLog().Lost == 0 {
		return to.add(attempts)
	}

	newest := map[[2]string]uint64{} // Seq of the newest of these attempts so far, by student and wire.AttemptKey
	for k := range attempts {
		a := &attempts[k]
		key := [2]string{a.Student, a.Key()}
		if a.Corrects != 0 {
			corrected, ok := newest[key]
			if !ok {
				corrected, _, err = to.seqOf(a.Student, a.Key()) // 0 if no entry remains
				if err != nil {
					return err
				}
			}
			a.Corrects = corrected
		}
		newest[key] = a.Seq
	}
	return to.add(attempts)
}

// errStaleIndex means that the index predates the write-off of a lost segment. It is returned only to callers whose
// results must be the same on every coordinator.
var errStaleIndex = errors.New("the attempt index is being rebuilt, because part of the attempt log was declared permanently lost")

// isStale reports whether the index may still have attempts of a segment that was written off as lost.
func (l *Log) isStale() bool { return l.lost.Load() != l.State.Read().AttemptLog().Lost }

// keyLost is the key in bucketMeta under which lostCount is stored.
const keyLost = "lost"

func (f *fileIndex) lostCount() (n uint64, err error) {
	err = f.view(func(tx *boltsum.Snapshot) error {
		n = decodeNumber(tx.Get(bucketMeta, []byte(keyLost)))
		return nil
	})
	return n, err
}

func (f *fileIndex) setLostCount(n uint64) error {
	f.writing.Lock()
	defer f.writing.Unlock()
	return f.update(func(tx *boltsum.Tx) error { return tx.Put(bucketMeta, []byte(keyLost), encodeNumber(n)) })
}

// An in-memory index need not store the count, because its Log keeps the count and has the same lifetime.
func (*memoryIndex) lostCount() (uint64, error) { return 0, nil }
func (*memoryIndex) setLostCount(uint64) error  { return nil }
