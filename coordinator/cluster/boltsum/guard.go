package boltsum

import (
	"bufio"
	"errors"
	"hash/crc32"
	"io"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	bolt "go.etcd.io/bbolt"

	"cohort/dataplane/storage/badblock"
)

// Guard detects corruption that occurs while a file is open. It keeps a CRC-32C of every page in memory, and verifies a
// page each time that a transaction reads or copies the page. The file's format does not change.
//
// After the first corrupt page, all transactions fail with an error that wraps ErrCorrupt, because a commit may have
// copied the corrupt bytes. A Guard is safe for concurrent use.
type Guard struct {
	db *bolt.DB

	writing   sync.Mutex // held by Update
	advancing sync.Mutex // held while current is replaced
	current   atomic.Pointer[version]
	failure   atomic.Pointer[error]
}

// version describes the pages of a file after a commit.
type version struct {
	txID     int
	freeList uint64   // ID of the page that lists the free pages
	free     []uint64 // IDs of the free pages, ascending
	// sums has the checksum of each page, by page ID. Versions share the array, which is safe because bbolt never
	// overwrites a page that an open transaction can read.
	sums []uint32
}

// sumPage returns the CRC-32C of a page.
func sumPage(page []byte) uint32 {
	return crc32.Checksum(page, crc32.MakeTable(crc32.Castagnoli)) // the standard library caches the table
}

// NewGuard reads a whole file, and trusts its current content: call Verify before opening the file. From then on, every
// write must use Guard.Update.
func NewGuard(db *bolt.DB) (*Guard, error) {
	g := &Guard{db: db}
	err := db.View(func(tx *bolt.Tx) (err error) {
		s := newSnapshot(tx)
		first := s.readVersion()
		first.sums, err = sumPages(db.Path(), s.pageSize, s.pageCount())
		g.current.Store(first)
		return err
	})
	return g, badblock.Mark(err, ErrCorrupt)
}

// sumPages returns the checksums of a file's first pages. It avoids the memory map, which would make the whole file
// part of the process's resident memory.
func sumPages(path string, pageSize, count uint64) ([]uint32, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // read only
	r := bufio.NewReaderSize(f, 1<<18)
	page := make([]byte, pageSize)
	sums := make([]uint32, count)
	for id := range sums {
		if _, err := io.ReadFull(r, page); err != nil {
			return nil, err
		}
		sums[id] = sumPage(page)
	}
	return sums, nil
}

// Err returns the corruption that the Guard has found, or nil.
func (g *Guard) Err() error {
	if err := g.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// View is like bolt.DB.View, but read sees only verified pages. If read returns an error that wraps ErrCorrupt, the
// Guard treats the file as corrupt.
func (g *Guard) View(read func(*Snapshot) error) error {
	if err := g.Err(); err != nil {
		return err
	}
	committed := g.current.Load().txID
	return g.db.View(func(tx *bolt.Tx) error {
		return g.catch(func() error {
			if tx.ID() < committed { // bbolt silently falls back to the older meta page
				return newCorruption("the newest meta page is invalid")
			}
			s := newSnapshot(tx)
			s.open(g.advance(s).sums)
			return read(s)
		})
	})
}

// Update is like the function Update, but verifies every page that the transaction copies. write must read through
// Tx.Committed and Tx.Get.
func (g *Guard) Update(write func(*Tx) error) error {
	g.writing.Lock()
	defer g.writing.Unlock()
	if err := g.View(g.verifyBookkeeping); err != nil {
		return err
	}
	if err := g.catch(func() error { return g.commit(write) }); err != nil {
		return err
	}
	return g.View(func(*Snapshot) error { return nil }) // computes the checksums of the new pages
}

// commit runs a write transaction. A panic counts as corruption, because bbolt reports an invalid page in that way.
func (g *Guard) commit(write func(*Tx) error) (err error) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case aborted:
			err = r.err
		default:
			err = newCorruption("a write transaction panicked: %v", r)
		}
	}()
	return Update(g.db, func(tx *Tx) error {
		tx.Committed = newSnapshot(tx.Tx)
		tx.Committed.open(g.current.Load().sums)
		return write(tx)
	})
}

// verifyBookkeeping verifies the pages that every write transaction reads.
func (g *Guard) verifyBookkeeping(s *Snapshot) error {
	s.page(g.current.Load().freeList)
	s.scan(s.root, nil, func(_, _ []byte) bool { return true })
	s.Get(checksumBucket, []byte(checksumKey))
	return nil
}

// advance returns a version that has the checksums of all pages of s. The first transaction that sees a commit computes
// that version, so readers do not wait until the writer has synced the file.
func (g *Guard) advance(s *Snapshot) *version {
	if v := g.current.Load(); v.txID >= s.txID {
		return v
	}
	g.advancing.Lock()
	defer g.advancing.Unlock()
	old := g.current.Load()
	if old.txID >= s.txID {
		return old
	}
	if old.txID != s.txID-1 {
		abortTransaction("transaction %d was not written through the guard", old.txID+1)
	}
	next := s.readVersion()
	next.sums = old.sums
	// The commit wrote the pages that are no longer free, and the pages that it added to the file.
	for _, id := range old.free {
		if !next.isFree(id) {
			next.sums[id] = s.sum(id)
		}
	}
	for id := uint64(len(old.sums)); id < s.pageCount(); id++ {
		next.sums = append(next.sums, s.sum(id))
	}
	// It freed the pages that it copied. After repeated merges, they may include pages that no key has led to.
	for _, id := range next.free {
		if !old.isFree(id) && s.sum(id) != next.sums[id] {
			abortTransaction("page %d does not match its checksum", id)
		}
	}
	g.current.Store(next)
	return next
}

func (v *version) isFree(id uint64) bool {
	_, found := slices.BinarySearch(v.free, id)
	return found
}

// aborted is the value of the panic with which a Snapshot ends a transaction. Guard.catch recovers it.
type aborted struct{ err error }

func abortTransaction(format string, args ...any) { panic(aborted{newCorruption(format, args...)}) }

// catch calls f, and records any corruption that f finds. See also CatchFault.
func (g *Guard) catch(f func() error) (err error) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case aborted:
			err = r.err
		default:
			panic(r)
		}
		if errors.Is(err, ErrCorrupt) {
			first := err // a copy, so that err does not escape to the heap
			g.failure.CompareAndSwap(nil, &first)
		}
	}()
	return CatchFault(f)
}
