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

// groupByStudent returns the attempts of each student, sorted by mask. It skips erased attempts.
func (x *chunkLayout) groupByStudent(attempts []wire.Attempt) (batches []studentBatch) {
	batchOf := map[string]int{} // index in batches, by student
	for k := range attempts {
		a := &attempts[k]
		if a.Student == "" { // an erased attempt
			continue
		}
		i, ok := batchOf[a.Student]
		if !ok {
			i = len(batches)
			batchOf[a.Student] = i
			mask := access.MaskStudent(x.key, a.Student)
			batches = append(batches, studentBatch{mask: [access.MaskBytes]byte(mask)})
		}
		batches[i].attempts = append(batches[i].attempts, a)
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
	pending := x.groupByStudent(attempts)
	var c chunkCursor
	for {
		err := updateWithSummaries(db, func(tx *boltsum.Tx) error {
			added, err := x.addStudents(tx, &c, pending)
			if err != nil {
				return err
			}
			pending = pending[added:]
			if len(pending) > 0 {
				return nil
			}
			return writeThrough(tx, attempts[len(attempts)-1].Seq)
		})
		if err != nil || len(pending) == 0 {
			return err
		}
	}
}

// addStudents stores batches in order until the transaction reaches its size limit. It returns how many it has stored.
func (x *chunkLayout) addStudents(tx *boltsum.Tx, c *chunkCursor, batches []studentBatch) (added int, err error) {
	for _, name := range []string{bucketHeads, bucketChunks, bucketSummaries} {
		tx.Bucket([]byte(name)).FillPercent = pageFill
	}
	filePages := tx.Size() / int64(tx.DB().Info().PageSize)
	pageLimit := min(max(filePages/transactionFraction, minTransactionPages), maxTransactionPages)
	studentLimit := min(len(batches), maxTransactionStudents)

	for added < studentLimit {
		stats := tx.Stats()
		if stats.GetNodeCount() >= pageLimit { // bbolt has one node for each changed page
			break
		}
		if err := x.addStudent(tx, c, &batches[added]); err != nil {
			return added, err
		}
		added++
	}
	return added, nil
}

// addStudent appends attempts to a student's newest chunk, moves full chunks to bucketChunks, and updates the student's
// summary. It skips the attempts that an interrupted add has already stored. c is scratch space that the caller reuses.
func (x *chunkLayout) addStudent(tx *boltsum.Tx, c *chunkCursor, b *studentBatch) error {
	mask := b.mask[:]
	prefix := b.attempts[0].Student + "\x00" // see bucketHeads
	stored, err := x.readHead(tx, mask, prefix)
	if err != nil {
		return err
	}
	c.open(stored[len(prefix):])
	if err := c.skipToEnd(); err != nil {
		return err
	}

	// Copy the value, because bbolt's memory map is read-only.
	const reservedEntryBytes = 64
	head := make([]byte, 0, len(stored)+reservedEntryBytes*min(len(b.attempts), chunkLength))
	head = append(head, stored...)
	for _, a := range b.attempts {
		if a.Seq <= c.current.Seq {
			continue
		}
		if c.end-c.first == chunkLength { // the chunk is full, so start the next chunk
			if err := x.putFull(tx, mask, head[len(prefix):]); err != nil {
				return err
			}
			head = appendChunkHeader(head[:len(prefix)], c.end, c.current.progress)
			c.open(head[len(prefix):])
		}
		head = c.appendAttempt(head, a)
	}

	if err := tx.Put(bucketHeads, mask, x.cipher.seal(mask, head)); err != nil {
		return err
	}
	return x.putSummary(tx, mask, c)
}

// readHead returns a student's decrypted value in bucketHeads, which must begin with prefix. For a new student, it
// returns prefix and an empty chunk.
func (x *chunkLayout) readHead(tx *boltsum.Tx, mask []byte, prefix string) ([]byte, error) {
	sealed := tx.Committed.Get(bucketHeads, mask)
	if sealed == nil {
		return appendChunkHeader([]byte(prefix), 0, progress{}), nil
	}
	head, err := x.cipher.open(mask, sealed)
	if err != nil {
		return nil, err
	}
	if !bytes.HasPrefix(head, []byte(prefix)) { // never merge the histories of two students
		return nil, errCorruptIndex
	}
	return head, nil
}

// putFull stores a copy of a full chunk in bucketChunks, preceded by the fingerprint of each entry's ID.
func (x *chunkLayout) putFull(tx *boltsum.Tx, mask, chunk []byte) error {
	var c chunkCursor
	value := make([]byte, 0, fingerprintsSize+len(chunk))
	c.open(chunk)
	for c.next() {
		value = append(value, x.fingerprint(mask, c.texts[textID])...)
	}
	key := chunkKey(mask, c.first/chunkLength)
	value = append(value, x.cipher.seal(key, chunk)...)
	return tx.Put(bucketChunks, key, value)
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
		if err := tx.Delete(bucketHeads, mask); err != nil {
			return err
		}
		if err := tx.Delete(bucketSummaries, mask); err != nil {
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
