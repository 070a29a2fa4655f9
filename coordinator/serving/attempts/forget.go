package attempts

import (
	"context"
	"errors"
)

// SeqsOfMask returns the sequence numbers of a student's attempts, in ascending order. It waits until the index is up to date.
// mask is the result of access.MaskStudent with the cluster's audit key. Unsealed attempts may be omitted, because finding them
// would mask the whole tail for each student.
func (l *Log) SeqsOfMask(ctx context.Context, mask []byte) (seqs []uint64, err error) {
	v := l.State.Read()
	key := v.AuditKey()
	if key == nil {
		return nil, errors.New("students cannot be found by their masked ids: the cluster has no audit key yet")
	}
	if err := l.updateIndex(ctx, v); err != nil {
		return nil, err
	}
	if err := l.useMaskKey(ctx, key); err != nil {
		return nil, err
	}
	return l.index.seqsOf(mask)
}

// ForgetInIndex erases students from this coordinator's index and its file. masks are the results of access.MaskStudent
// with the cluster's audit key. The students' attempts must already have been removed from the segments.
//
// It rebuilds the index if the index is corrupt or cannot look up the masks. It also rebuilds the index if a segment
// has been written off as lost since the index was built. That segment may have contained other spellings of the
// students' IDs, which the masks would not match.
func (l *Log) ForgetInIndex(ctx context.Context, masks [][]byte) error {
	if len(masks) == 0 {
		return nil
	}
	err := l.removeStudents(masks)
	if errors.Is(err, errOtherMaskKey) || isCorruption(err) {
		return l.RebuildIndex(ctx)
	}
	if err != nil {
		return err
	}
	if l.isStale() {
		return l.RebuildIndex(ctx)
	}
	return nil
}

// removeStudents removes students from the index. It first waits for every writer that may have read their attempts
// before the erasure.
func (l *Log) removeStudents(masks [][]byte) error {
	l.rebuilding.Lock()
	defer l.rebuilding.Unlock()
	l.sealing.Lock()
	defer l.sealing.Unlock()
	l.indexing.Lock()
	defer l.indexing.Unlock()
	return l.index.forget(l.State.Read().AuditKey(), masks)
}
