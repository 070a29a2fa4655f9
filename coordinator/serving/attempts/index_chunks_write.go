package attempts

import (
	"bytes"
	"errors"
	"slices"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/boltsum"
	"cohort/coordinator/wire"
)

// studentBatch holds the new attempts of one student.
type studentBatch struct {
	mask     [access.MaskBytes]byte
	attempts []*wire.Attempt
}

// groupByStudent returns the attempts of each student, sorted by mask.
func (x *chunkLayout) groupByStudent(attempts []wire.Attempt) (batches []studentBatch) {
	known := map[string]int{}
	for k := range attempts {
		a := &attempts[k]
		if a.Student == "" {
			continue
		}
		at, ok := known[a.Student]
		if !ok {
			at = len(batches)
			known[a.Student] = len(batches)
			batches = append(batches, studentBatch{mask: [access.MaskBytes]byte(access.MaskStudent(x.key, a.Student))})
		}
		batches[at].attempts = append(batches[at].attempts, a)
	}
	slices.SortFunc(batches, func(a, b studentBatch) int { return bytes.Compare(a.mask[:], b.mask[:]) })
	return batches
}

// bbolt copies every page that a transaction changes, which leaves a free page behind. To limit that waste, a
// transaction ends after it has changed 1/transactionFraction of the file's pages, but at least minTransactionPages and
// at most maxTransactionPages.
const (
	transactionFraction = 50
	minTransactionPages = 256
	maxTransactionPages = 4096
	// maxTransactionStudents limits the students per transaction. bbolt splits pages only on commit, so one page could
	// otherwise take any number of insertions.
	maxTransactionStudents = 16384
)

// pageFill is the fill factor for pages that bbolt splits.
const pageFill = 0.75

// add stores attempts, possibly in several transactions. A student's attempts are never split between transactions, and
// only the last transaction advances keyThrough.
func (x *chunkLayout) add(db *boltsum.Guard, attempts []wire.Attempt) error {
	batches := x.groupByStudent(attempts)
	var c chunkCursor
	for done := false; !done; {
		err := updateWithSummaries(db, func(tx *boltsum.Tx) error {
			for _, name := range []string{bucketHeads, bucketChunks, bucketSummaries} {
				tx.Bucket([]byte(name)).FillPercent = pageFill
			}
			pageSize := int64(tx.DB().Info().PageSize)
			pages := min(max(tx.Size()/pageSize/transactionFraction, minTransactionPages), maxTransactionPages)
			for range maxTransactionStudents {
				if stats := tx.Stats(); len(batches) == 0 || stats.GetNodeCount() >= pages {
					break
				}
				if err := x.addStudent(tx, &c, &batches[0]); err != nil {
					return err
				}
				batches = batches[1:]
			}
			done = len(batches) == 0
			if done {
				return writeThrough(tx, attempts[len(attempts)-1].Seq)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// addStudent appends attempts to a student's newest chunk. It skips the attempts that an interrupted add has already
// stored.
func (x *chunkLayout) addStudent(tx *boltsum.Tx, c *chunkCursor, b *studentBatch) (err error) {
	mask := b.mask[:]
	name := b.attempts[0].Student + "\x00"
	head := tx.Committed.Get(bucketHeads, mask)
	if head == nil {
		head = appendChunkHeader([]byte(name), 0, progress{})
	} else if head, err = x.cipher.open(mask, head); err != nil {
		return err
	}
	if !bytes.HasPrefix(head, []byte(name)) { // never merge the histories of two students
		return errCorruptIndex
	}
	c.open(head[len(name):])
	if err := c.skipToEnd(); err != nil {
		return err
	}
	head = append(make([]byte, 0, len(head)+64*min(len(b.attempts), chunkLength)), head...) // copy the value, because bbolt's memory map is read-only
	for _, a := range b.attempts {
		if a.Seq <= c.current.Seq {
			continue
		}
		if c.end-c.first == chunkLength {
			if err := x.putFull(tx, mask, head[len(name):]); err != nil {
				return err
			}
			head = appendChunkHeader(head[:len(name)], c.end, c.current.progress)
			c.open(head[len(name):])
		}
		head = c.appendAttempt(head, a)
	}
	return errors.Join(tx.Put(bucketHeads, mask, x.cipher.seal(mask, head)), x.putSummary(tx, mask, c))
}

// putFull stores a copy of a full chunk in bucketChunks.
func (x *chunkLayout) putFull(tx *boltsum.Tx, mask, chunk []byte) error {
	var c chunkCursor
	value := make([]byte, 0, fingerprintsSize+len(chunk))
	for c.open(chunk); c.next(); {
		value = append(value, x.fingerprint(mask, c.texts[textID])...)
	}
	key := chunkKey(mask, c.first/chunkLength)
	return tx.Put(bucketChunks, key, append(value, x.cipher.seal(key, chunk)...))
}

// remove deletes students from the index. Their data remains in the file's free pages until wipeFreePages runs.
func (x *chunkLayout) remove(tx *boltsum.Tx, masks [][]byte) error {
	var keys [][]byte
	for _, mask := range masks {
		if len(mask) != access.MaskBytes {
			return errors.New("a masked student id has the wrong length")
		}
		for key := range tx.Committed.From(bucketChunks, mask) {
			if !bytes.HasPrefix(key, mask) {
				break
			}
			keys = append(keys, bytes.Clone(key))
		}
		if err := errors.Join(tx.Delete(bucketHeads, mask), tx.Delete(bucketSummaries, mask)); err != nil {
			return err
		}
	}
	for _, key := range keys {
		if err := tx.Delete(bucketChunks, key); err != nil {
			return err
		}
	}
	return nil
}
