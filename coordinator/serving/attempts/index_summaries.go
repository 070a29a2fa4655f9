package attempts

import (
	"bytes"
	"encoding/binary"

	"cohort/coordinator/cluster/boltsum"
)

// bucketSummaries is the student list of chunkLayout. It maps each mask to the number of attempts, the time of the
// newest attempt and the Seq of the last entry. It duplicates data from bucketHeads, so that listing 100 students reads
// two pages of the file instead of forty.
const bucketSummaries = "summaries"

// keySummarized, in bucketMeta, is the ID of the last transaction that maintained bucketSummaries.
const keySummarized = "summarized"

// updateWithSummaries is like db.Update, but also calls markSummarized.
func updateWithSummaries(db *boltsum.Guard, write func(*boltsum.Tx) error) error {
	return db.Update(func(tx *boltsum.Tx) error {
		if err := write(tx); err != nil {
			return err
		}
		return markSummarized(tx)
	})
}

// markSummarized records under keySummarized that bucketSummaries is up to date.
func markSummarized(tx *boltsum.Tx) error {
	return tx.Put(bucketMeta, []byte(keySummarized), encodeNumber(uint64(tx.ID())))
}

// restoreSummaries rebuilds bucketSummaries from bucketHeads if the bucket is missing, or if the file was last written
// by a release that does not maintain it.
func (x *chunkLayout) restoreSummaries(tx *boltsum.Tx) error {
	if tx.Bucket([]byte(bucketSummaries)) != nil {
		meta := tx.Bucket([]byte(bucketMeta))
		summarizedTx := decodeNumber(meta.Get([]byte(keySummarized)))
		previousTx := uint64(tx.ID()) - 1
		if summarizedTx == previousTx { // the last commit maintained the bucket
			return nil
		}
		if err := tx.DeleteBucket([]byte(bucketSummaries)); err != nil {
			return err
		}
	}
	summaries, err := tx.CreateBucket([]byte(bucketSummaries))
	if err != nil {
		return err
	}
	summaries.FillPercent = pageFill
	var c chunkCursor
	return tx.Bucket([]byte(bucketHeads)).ForEach(func(mask, sealed []byte) error {
		if err := x.openChunk(&c, mask, sealed); err != nil {
			return err
		}
		if err := c.skipToEnd(); err != nil {
			return err
		}
		return x.putSummary(tx, mask, &c)
	})
}

// putSummary stores the summary of a student, given a cursor at the student's last entry. The summary consists of three
// varints: the number of attempts without corrections, the time of the newest attempt, and the Seq of the last entry.
func (x *chunkLayout) putSummary(tx *boltsum.Tx, mask []byte, c *chunkCursor) error {
	value := binary.AppendUvarint(nil, c.end-c.current.Corrections)
	value = binary.AppendUvarint(value, uint64(c.current.Newest))
	value = binary.AppendUvarint(value, c.current.Seq)
	return tx.Put(bucketSummaries, mask, x.cipher.seal(mask, value))
}

func (x *chunkLayout) students(tx *boltsum.Snapshot, after []byte, limit int) (page []maskedStudent, err error) {
	for mask, sealed := range tx.From(bucketSummaries, keyAfter(after)) {
		if len(page) >= limit {
			break
		}
		s, err := x.decodeSummary(mask, sealed)
		if err != nil {
			return nil, err
		}
		page = append(page, s)
	}
	return page, nil
}

// decodeSummary decrypts and decodes a value that putSummary has stored.
func (x *chunkLayout) decodeSummary(mask, sealed []byte) (maskedStudent, error) {
	value, err := x.cipher.open(mask, sealed)
	if err != nil {
		return maskedStudent{}, err
	}
	var fields [3]uint64
	for k := range fields {
		number, size := binary.Uvarint(value)
		if size <= 0 {
			return maskedStudent{}, errCorruptIndex
		}
		fields[k] = number
		value = value[size:]
	}
	return maskedStudent{mask: bytes.Clone(mask), count: fields[0], last: int64(fields[1]), seq: fields[2]}, nil
}
