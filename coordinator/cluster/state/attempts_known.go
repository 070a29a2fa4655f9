package state

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"sort"

	"github.com/hashicorp/go-memdb"
)

// KeepKnown is the minimum number of recently sealed attempts that are recognized as duplicates when they are resent.
// Digests are deleted in whole blocks, so up to 50% more may be recognized.
const KeepKnown = 100_000

// blockSize is the size, in attempts, beyond which sealing starts a new block instead of extending the last block.
const blockSize = 8192

// digestBlock holds the digests of Count sealed attempts, starting at log position First. Entries holds one entry per
// attempt, sorted by digest: the attempt's digest, followed by its offset from First. Storing thousands of attempts in
// one record makes sealing cheap.
type digestBlock struct {
	First   uint64 `json:"first"`
	Count   int    `json:"count"`
	Entries []byte `json:"entries"`
}

const (
	digestSize = 16
	entrySize  = digestSize + 4
)

// attemptDigest returns the digest of a student and an attempt's wire.AttemptKey.
func attemptDigest(student, key string) []byte {
	sum := sha256.Sum256(textKey(student, key))
	return sum[:digestSize]
}

// entry returns entry k: a digest and an offset.
func (b *digestBlock) entry(k int) []byte { return b.Entries[k*entrySize : (k+1)*entrySize] }

// digestAt returns the digest in entry k.
func (b *digestBlock) digestAt(k int) []byte { return b.entry(k)[:digestSize] }

// positionAt returns the log position of the attempt in entry k.
func (b *digestBlock) positionAt(k int) uint64 {
	offset := binary.BigEndian.Uint32(b.entry(k)[digestSize:])
	return b.First + uint64(offset)
}

// find returns the log position of the newest attempt with the given digest.
func (b *digestBlock) find(digest []byte) (uint64, bool) {
	// Entries with equal digests are sorted by offset, so the newest comes just before the first greater digest.
	firstGreater := sort.Search(b.Count, func(k int) bool { return bytes.Compare(b.digestAt(k), digest) > 0 })
	newest := firstGreater - 1
	if newest < 0 || !bytes.Equal(b.digestAt(newest), digest) {
		return 0, false
	}
	return b.positionAt(newest), true
}

// withAttempts returns a copy of the block with more attempts added.
func (b *digestBlock) withAttempts(more []*attempt) *digestBlock {
	entries := make([][]byte, 0, b.Count+len(more))
	for k := range b.Count {
		entries = append(entries, b.entry(k))
	}
	for _, a := range more {
		digest := attemptDigest(a.Student, a.Key())
		offset := uint32(a.Seq - b.First)
		entries = append(entries, binary.BigEndian.AppendUint32(digest, offset))
	}
	slices.SortFunc(entries, bytes.Compare)
	return &digestBlock{First: b.First, Count: len(entries), Entries: bytes.Join(entries, nil)}
}

// rememberSealed stores the digests of the attempts that are being sealed. It deletes the oldest blocks, but keeps at
// least KeepKnown digests. It returns the number of digests kept.
func (t *tx) rememberSealed(sealed []*attempt) int {
	last, _ := must(t.Last(tableSealedDigests, "id")).(*digestBlock)
	if last == nil || last.Count+len(sealed) > blockSize {
		last = &digestBlock{First: sealed[0].Seq}
	}
	t.put(tableSealedDigests, last.withAttempts(sealed))

	blocks := listRecords[digestBlock](nil, t.Txn, tableSealedDigests, "id")
	count := 0
	for _, b := range blocks {
		count += b.Count
	}
	for _, b := range blocks {
		if count-b.Count < KeepKnown {
			break
		}
		t.remove(tableSealedDigests, b)
		count -= b.Count
	}
	return count
}

// dropDigests deletes the digests of the attempts at log positions first to last, so that clients can resend these
// attempts after their segment was lost. It returns the number of digests deleted.
func (t *tx) dropDigests(first, last uint64) (dropped int) {
	for _, b := range listRecords[digestBlock](nil, t.Txn, tableSealedDigests, "id") {
		kept := &digestBlock{First: b.First}
		for k := range b.Count {
			if seq := b.positionAt(k); seq < first || seq > last {
				kept.Count++
				kept.Entries = append(kept.Entries, b.entry(k)...)
			}
		}
		if kept.Count < b.Count {
			dropped += b.Count - kept.Count
			t.put(tableSealedDigests, kept)
		}
	}
	return dropped
}

// findSealed returns the log position of a sealed attempt, if its digest is still kept.
func findSealed(txn *memdb.Txn, student, key string) (uint64, bool) {
	d := attemptDigest(student, key)
	it := must(txn.GetReverse(tableSealedDigests, "id"))
	for b := it.Next(); b != nil; b = it.Next() {
		if seq, ok := b.(*digestBlock).find(d); ok {
			return seq, true
		}
	}
	return 0, false
}
