package boltsum

import (
	"bytes"
	"encoding/binary"
	"hash/fnv"
	"io"
	"slices"
)

// Constants of bbolt's file format, version 2. Numbers have the byte order of the machine.
const (
	headerSize       = 16 // page header: ID (8), type (2), number of elements (2), number of overflow pages (4)
	elementSize      = 16
	bucketHeaderSize = 16 // root page (8), sequence (8); the page of an inline bucket follows
	metaSize         = 64

	branchPage   = 0x01
	leafPage     = 0x02
	metaPage     = 0x04
	freeListPage = 0x10

	bucketFlag = 0x01   // flag of a leaf element
	longCount  = 0xFFFF // a free list with this count stores the real count in its first element
)

func uint16At(b []byte, at int) uint64 { return uint64(binary.NativeEndian.Uint16(b[at:])) }
func uint32At(b []byte, at int) uint64 { return uint64(binary.NativeEndian.Uint32(b[at:])) }
func uint64At(b []byte, at int) uint64 { return binary.NativeEndian.Uint64(b[at:]) }

// meta is the content of a meta page.
type meta struct {
	Magic, Version, PageSize, Flags uint32
	Root, Sequence, FreeList        uint64
	Pages, TxID, Checksum           uint64
}

// file is a bbolt file whose pages are being checked.
type file struct {
	io.ReaderAt
	meta meta
	seen []bool // indexed by page ID
}

// openFile reads the newer of the two meta pages. Both must be valid, because bbolt would fall back to the valid page
// and could silently lose the last transaction.
func openFile(r io.ReaderAt, size int64) (*file, error) {
	f := &file{ReaderAt: r}
	for id := range int64(2) {
		page := make([]byte, headerSize+metaSize)
		offset := id * int64(f.meta.PageSize)
		if offset+int64(len(page)) > size {
			return nil, newCorruption("the file is truncated")
		}
		if _, err := r.ReadAt(page, offset); err != nil {
			return nil, err
		}
		var m meta
		_, err := binary.Decode(page[headerSize:], binary.NativeEndian, &m)
		sum := fnv.New64a()
		sum.Write(page[headerSize : len(page)-8])
		if err != nil || m.Checksum != sum.Sum64() || m.PageSize < headerSize+metaSize || uint64At(page, 0) != uint64(id) || uint16At(page, 8) != metaPage {
			return nil, newCorruption("meta page %d is invalid", id)
		}
		if id == 0 || m.TxID > f.meta.TxID {
			f.meta = m
		}
	}
	if f.meta.Pages < 2 || f.meta.Pages > uint64(size)/uint64(f.meta.PageSize) {
		return nil, newCorruption("the file is truncated")
	}
	f.seen = make([]bool, f.meta.Pages)
	return f, f.claim(0, 2)
}

// claim marks consecutive pages as seen. It fails if a page is out of range or was already seen.
func (f *file) claim(first, count uint64) error {
	if first >= f.meta.Pages || count > f.meta.Pages-first {
		return newCorruption("page %d is beyond the end of the file", first)
	}
	for id := first; id < first+count; id++ {
		if f.seen[id] {
			return newCorruption("page %d is used twice", id)
		}
		f.seen[id] = true
	}
	return nil
}

// readPage claims a page and returns it with its overflow pages.
func (f *file) readPage(id uint64) ([]byte, error) {
	if err := f.claim(id, 1); err != nil {
		return nil, err
	}
	size := uint64(f.meta.PageSize)
	page := make([]byte, size)
	if _, err := f.ReadAt(page, int64(id*size)); err != nil {
		return nil, err
	}
	if uint64At(page, 0) != id {
		return nil, newCorruption("the header of page %d has the wrong page id %d", id, uint64At(page, 0))
	}
	overflow := uint32At(page, 12)
	if overflow == 0 {
		return page, nil
	}
	if err := f.claim(id+1, overflow); err != nil {
		return nil, err
	}
	page = make([]byte, (1+overflow)*size)
	_, err := f.ReadAt(page, int64(id*size))
	return page, err
}

// element is an entry of a leaf page or a branch page.
type element struct {
	key, value []byte
	flags      uint64 // set only for a leaf element
	child      uint64 // ID of the child page; set only for a branch element
}

// parsePage returns the elements of a B+tree page. Their keys must be ascending and in the range low ≤ key < high, and
// the first key must equal low. A nil bound means no limit.
func parsePage(page, low, high []byte) (all []element, isLeaf bool, err error) {
	kind := uint16At(page, 8)
	count := int(uint16At(page, 10))
	invalid := func() ([]element, bool, error) {
		return nil, false, newCorruption("page %d is invalid", uint64At(page, 0))
	}
	next := uint64(headerSize + count*elementSize) // the keys and values follow the elements without gaps
	isLeaf = kind == leafPage
	if (!isLeaf && (kind != branchPage || count == 0)) || next > uint64(len(page)) {
		return invalid()
	}
	all = make([]element, count)
	for k := range all {
		e := &all[k]
		at := headerSize + k*elementSize
		var position, keySize, valueSize uint64
		if isLeaf {
			e.flags = uint32At(page, at)
			position = uint32At(page, at+4)
			keySize = uint32At(page, at+8)
			valueSize = uint32At(page, at+12)
		} else {
			position = uint32At(page, at)
			keySize = uint32At(page, at+4)
			e.child = uint64At(page, at+8)
		}
		if uint64(at)+position != next || keySize == 0 || next+keySize+valueSize > uint64(len(page)) {
			return invalid()
		}
		e.key = page[next : next+keySize]
		e.value = page[next+keySize : next+keySize+valueSize]
		next += keySize + valueSize
		if (k > 0 && bytes.Compare(all[k-1].key, e.key) >= 0) || (high != nil && bytes.Compare(e.key, high) >= 0) {
			return invalid()
		}
	}
	if low != nil && (count == 0 || !bytes.Equal(all[0].key, low)) { // a branch repeats the first key of each child
		return invalid()
	}
	return all, isLeaf, nil
}

// walkTree visits the leaf elements below a page.
func (f *file) walkTree(id uint64, low, high []byte, visit func(element) error) error {
	page, err := f.readPage(id)
	if err != nil {
		return err
	}
	return f.walkPage(page, low, high, visit)
}

func (f *file) walkPage(page, low, high []byte, visit func(element) error) error {
	all, isLeaf, err := parsePage(page, low, high)
	for k := 0; k < len(all) && err == nil; k++ {
		switch e := all[k]; {
		case isLeaf:
			err = visit(e)
		case k+1 < len(all):
			err = f.walkTree(e.child, e.key, all[k+1].key, visit)
		default:
			err = f.walkTree(e.child, e.key, high, visit)
		}
	}
	return err
}

// walkBucket visits the pairs of a bucket, given its element in the root tree.
func (f *file) walkBucket(bucket element, visit func(element) error) error {
	invalid := newCorruption("bucket %q is invalid", bucket.key)
	visitPair := func(e element) error {
		if e.flags != 0 {
			return invalid
		}
		return visit(e)
	}
	switch {
	case bucket.flags != bucketFlag || len(bucket.value) < bucketHeaderSize:
		return invalid
	case uint64At(bucket.value, 0) != 0:
		return f.walkTree(uint64At(bucket.value, 0), nil, nil, visitPair)
	}
	inline := bucket.value[bucketHeaderSize:]
	if len(inline) < headerSize || uint64At(inline, 0) != 0 {
		return invalid
	}
	return f.walkPage(inline, nil, nil, visitPair)
}

// freeIDs returns the number of page IDs in a free list, and the bytes that begin with the first ID.
func freeIDs(page []byte) (count uint64, ids []byte) {
	count = uint16At(page, 10)
	ids = page[headerSize:]
	if count == longCount {
		return uint64At(ids, 0), ids[8:]
	}
	return count, ids
}

// checkFreePages checks that the free list has exactly the pages that are not in use.
func (f *file) checkFreePages() error {
	page, err := f.readPage(f.meta.FreeList)
	if err != nil {
		return err
	}
	count, ids := freeIDs(page)
	if uint16At(page, 8) != freeListPage || count > uint64(len(ids)/8) {
		return newCorruption("the list of free pages is invalid")
	}
	for k := range int(count) {
		if err := f.claim(uint64At(ids, 8*k), 1); err != nil {
			return err
		}
	}
	if id := slices.Index(f.seen, false); id >= 0 {
		return newCorruption("page %d is neither in use nor free", id)
	}
	return nil
}
