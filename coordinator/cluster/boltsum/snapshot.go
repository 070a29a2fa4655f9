package boltsum

import (
	"bytes"
	"iter"
	"slices"
	"sort"
	"unsafe"

	bolt "go.etcd.io/bbolt"
)

// freeListOffset is the offset of meta.FreeList in a meta page.
const freeListOffset = headerSize + 32

// Snapshot reads the committed keys and values of a guarded file. It searches the B+trees itself, because bbolt would
// follow the offsets in a page before the page could be verified. If a page is corrupt, its methods do not return, and
// the transaction fails. Keys and values are read-only, and are valid until the transaction ends.
type Snapshot struct {
	txID     int
	data     []byte // bbolt's memory map
	pageSize uint64
	rootID   uint64
	root     node // the root of the tree of buckets
	sums     []uint32
}

func newSnapshot(tx *bolt.Tx) *Snapshot {
	info := tx.DB().Info()
	start := *(**byte)(unsafe.Pointer(&info.Data)) // the map is not Go memory, and does not move during a transaction
	return &Snapshot{
		txID: tx.ID(), data: unsafe.Slice(start, tx.Size()), pageSize: uint64(info.PageSize),
		rootID: uint64(tx.Cursor().Bucket().Root()),
	}
}

// open makes the keys and values readable, given the checksums of the pages.
func (s *Snapshot) open(sums []uint32) {
	s.sums = sums
	s.root = s.page(s.rootID)
}

func (s *Snapshot) pageCount() uint64 { return uint64(len(s.data)) / s.pageSize }

// sum computes the checksum of a page.
func (s *Snapshot) sum(id uint64) uint32 {
	return sumPage(s.data[id*s.pageSize:][:s.pageSize])
}

// readVersion returns the snapshot's version, without the checksums.
func (s *Snapshot) readVersion() *version {
	metaPageID := uint64(s.txID % 2)
	v := &version{txID: s.txID, freeList: uint64At(s.data[metaPageID*s.pageSize:], freeListOffset)}
	count, ids := freeIDs(s.data[v.freeList*s.pageSize:])
	ids = ids[:8*count]
	v.free = make([]uint64, count)
	for k := range v.free {
		v.free[k] = uint64At(ids, 8*k)
	}
	slices.Sort(v.free)
	return v
}

// page verifies a page and its overflow pages, and returns them.
func (s *Snapshot) page(id uint64) node {
	s.verifyPage(id)
	page := s.data[id*s.pageSize:]
	overflow := uint32At(page, 12)
	for k := range overflow {
		s.verifyPage(id + 1 + k)
	}
	return page[:(1+overflow)*s.pageSize]
}

func (s *Snapshot) verifyPage(id uint64) {
	if s.sum(id) != s.sums[id] {
		abortTransaction("page %d does not match its checksum", id)
	}
}

// bucket returns the root of a bucket's tree, or nil if the bucket does not exist.
func (s *Snapshot) bucket(name string) node {
	value := s.find(s.root, []byte(name))
	if value == nil {
		return nil
	}
	if id := uint64At(value, 0); id != 0 {
		return s.page(id)
	}
	return value[bucketHeaderSize:]
}

// Get returns the value of a key, or nil if the key or the bucket does not exist.
func (s *Snapshot) Get(bucket string, key []byte) []byte { return s.find(s.bucket(bucket), key) }

func (s *Snapshot) find(n node, key []byte) []byte {
	if n == nil {
		return nil
	}
	for !n.isLeaf() {
		n = s.page(n.child(n.childFor(key)))
	}
	if k := n.search(key); k < n.count() && bytes.Equal(n.key(k), key) {
		return n.value(k)
	}
	return nil
}

// From yields the pairs of a bucket in ascending order, beginning with the first key that is at least first.
func (s *Snapshot) From(bucket string, first []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		if root := s.bucket(bucket); root != nil {
			s.scan(root, first, yield)
		}
	}
}

// scan returns false if yield has stopped the iteration.
func (s *Snapshot) scan(n node, first []byte, yield func(key, value []byte) bool) bool {
	if n.isLeaf() {
		for k := n.search(first); k < n.count(); k++ {
			if !yield(n.key(k), n.value(k)) {
				return false
			}
		}
		return true
	}
	for k := n.childFor(first); k < n.count(); k++ {
		if !s.scan(s.page(n.child(k)), first, yield) {
			return false
		}
	}
	return true
}

// Before returns the last pair of a bucket whose key is less than limit. The key is nil if there is no such pair.
func (s *Snapshot) Before(bucket string, limit []byte) (key, value []byte) {
	for n := s.bucket(bucket); n != nil; {
		k := n.search(limit) - 1 // a branch repeats the first key of each child, so child k has a smaller key
		switch {
		case k < 0:
			return nil, nil
		case n.isLeaf():
			return n.key(k), n.value(k)
		}
		n = s.page(n.child(k))
	}
	return nil, nil
}

// verifyNeighbours verifies the siblings of the pages that lead to a key. bbolt may merge them when the key is deleted.
func (s *Snapshot) verifyNeighbours(bucket string, key []byte) {
	for n := s.bucket(bucket); n != nil && !n.isLeaf(); {
		k := n.childFor(key)
		s.page(n.child(max(k-1, 0)))
		s.page(n.child(min(k+1, n.count()-1)))
		n = s.page(n.child(k))
	}
}

// verifyAll verifies every page of every bucket.
func (s *Snapshot) verifyAll() {
	s.scan(s.root, nil, func(name, _ []byte) bool {
		return s.scan(s.bucket(string(name)), nil, func(_, _ []byte) bool { return true })
	})
}

// node is a verified branch page or leaf page. See parsePage for the layout of its elements.
type node []byte

func (n node) isLeaf() bool { return uint16At(n, 8) == leafPage }
func (n node) count() int   { return int(uint16At(n, 10)) }

func (n node) element(k int) []byte { return n[headerSize+k*elementSize:] }

// child returns the page ID in a branch element.
func (n node) child(k int) uint64 { return uint64At(n.element(k), 8) }

func (n node) key(k int) []byte {
	e := n.element(k)
	position := uint32At(e, 0)
	size := uint32At(e, 4)
	if n.isLeaf() {
		position = uint32At(e, 4)
		size = uint32At(e, 8)
	}
	return e[position:][:size:size]
}

// value returns the value of a leaf element.
func (n node) value(k int) []byte {
	e := n.element(k)
	size := uint32At(e, 12)
	return e[uint32At(e, 4)+uint32At(e, 8):][:size:size]
}

// search returns the index of the first element whose key is at least key.
func (n node) search(key []byte) int {
	return sort.Search(n.count(), func(k int) bool { return bytes.Compare(n.key(k), key) >= 0 })
}

// childFor returns the index of the branch element whose subtree would hold key.
func (n node) childFor(key []byte) int {
	return max(0, sort.Search(n.count(), func(k int) bool { return bytes.Compare(n.key(k), key) > 0 })-1)
}
