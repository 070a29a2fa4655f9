package boltsum

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
	bolt "go.etcd.io/bbolt"
)

const guardedBucket = "pairs"

// guarded is an open file with small pages, and the pairs that it should have.
type guarded struct {
	*Guard
	t     *testing.T
	pairs map[string]string
}

func openGuarded(t *testing.T) *guarded {
	t.Helper()
	db, err := bolt.Open(filepath.Join(t.TempDir(), "guarded.db"), 0o600, &bolt.Options{NoSync: true, PageSize: 512})
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })
	must(t, Update(db, func(tx *Tx) error {
		_, err := tx.CreateBucket([]byte(guardedBucket))
		return err
	}))
	g, err := NewGuard(db)
	must(t, err)
	return &guarded{g, t, map[string]string{}}
}

func randomKey(r *rand.Rand) string { return fmt.Sprintf("key-%03d", r.IntN(400)) }

// change writes random keys in one transaction, and deletes the given fraction of them. Some values need overflow pages.
func (g *guarded) change(r *rand.Rand, count int, deletions float64) error {
	next := maps.Clone(g.pairs)
	err := g.Update(func(tx *Tx) (err error) {
		for range count {
			key := randomKey(r)
			if r.Float64() < deletions {
				delete(next, key)
				err = errors.Join(err, tx.Delete(guardedBucket, []byte(key)))
				continue
			}
			next[key] = string(bytes.Repeat([]byte{byte(r.Uint32())}, 1<<r.IntN(10)))
			err = errors.Join(err, tx.Put(guardedBucket, []byte(key), []byte(next[key])))
		}
		return err
	})
	if err == nil {
		g.pairs = next
	}
	return err
}

// compare reads all pairs. It fails the test if the read succeeds with wrong pairs.
func (g *guarded) compare() error {
	g.t.Helper()
	got := map[string]string{}
	err := g.View(func(s *Snapshot) error {
		for key, value := range s.From(guardedBucket, nil) {
			got[string(key)] = string(value)
		}
		return nil
	})
	if err == nil && !maps.Equal(got, g.pairs) {
		g.t.Fatalf("pairs (-want +got):\n%s", cmp.Diff(g.pairs, got))
	}
	return err
}

func (g *guarded) flip(offset int64, bit int) {
	g.t.Helper()
	f, err := os.OpenFile(g.db.Path(), os.O_RDWR, 0)
	must(g.t, err)
	var b [1]byte
	_, err = f.ReadAt(b[:], offset)
	must(g.t, err)
	b[0] ^= 1 << bit
	_, err = f.WriteAt(b[:], offset)
	must(g.t, errors.Join(err, f.Close()))
}

func TestSnapshot_AgreesWithMap(t *testing.T) {
	t.Parallel()
	r := newRandom(t)
	g := openGuarded(t)
	for step := range 120 {
		deletions := []float64{0.1, 0.5, 1}[step/20%3] // the tree grows and shrinks
		must(t, g.change(r, 1+r.IntN(150), deletions))
		must(t, g.compare())
		keys := slices.Sorted(maps.Keys(g.pairs))
		padded := slices.Concat([]string{""}, keys, []string{""})
		must(t, g.View(func(s *Snapshot) error {
			for range 50 {
				key := randomKey(r)
				var from []byte
				for from = range s.From(guardedBucket, []byte(key)) {
					break
				}
				before, _ := s.Before(guardedBucket, []byte(key))
				got := [3]string{string(before), string(from), string(s.Get(guardedBucket, []byte(key)))}
				k, _ := slices.BinarySearch(keys, key)
				if want := [3]string{padded[k], padded[k+1], g.pairs[key]}; got != want {
					t.Fatalf("Before, From and Get of %s: got %q, want %q", key, got, want)
				}
			}
			return nil
		}))
	}
	must(t, Verify(g.db.Path()))
}

// Half of the flips hit the beginning of a page, which has the header and the offsets.
func TestGuard_NeverReadsOrCopiesFlippedBit(t *testing.T) {
	t.Parallel()
	r := newRandom(t)
	detected := 0
	for range 300 {
		g := openGuarded(t)
		must(t, g.change(r, 300, 0))
		must(t, g.change(r, 20, 0.5))
		page := r.IntN(len(g.current.Load().sums))
		g.flip(int64(page*512+r.IntN([]int{64, 512}[r.IntN(2)])), r.IntN(8))
		var err error
		for range r.IntN(4) {
			err = errors.Join(err, g.change(r, 1+r.IntN(300), r.Float64()))
		}
		err = errors.Join(err, g.compare())
		if err == nil {
			continue
		}
		detected++
		if later := g.compare(); !errors.Is(err, ErrCorrupt) || !errors.Is(later, ErrCorrupt) {
			t.Fatalf("got %v and then %v, want %v twice", err, later, ErrCorrupt)
		}
	}
	if detected == 0 {
		t.Error("no flip was detected")
	}
}

// A write that bypasses Tx.Put stands in for a merge of pages that no key has led to.
func TestGuard_VerifiesCopiedPagesAfterCommit(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	must(t, g.change(newRandom(t), 300, 0))
	value := []byte("a value that occurs once")
	must(t, g.Update(func(tx *Tx) error { return tx.Put(guardedBucket, []byte("last"), value) }))
	content, err := os.ReadFile(g.db.Path())
	must(t, err)
	g.flip(int64(bytes.Index(content, value)), 0)
	err = g.Update(func(tx *Tx) error { return tx.Bucket([]byte(guardedBucket)).Put([]byte("later"), nil) })
	if !errors.Is(err, ErrCorrupt) {
		t.Errorf("got %v, want %v", err, ErrCorrupt)
	}
}

func TestGuard_RejectsFallbackToOlderMetaPage(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	must(t, g.change(newRandom(t), 10, 0))
	g.flip(int64(g.current.Load().txID%2*512+freeListOffset), 0)
	if err := g.compare(); !errors.Is(err, ErrCorrupt) {
		t.Errorf("got %v, want %v", err, ErrCorrupt)
	}
}

func TestGuard_SurvivesTruncation(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	must(t, g.change(newRandom(t), 300, 0))
	if err := os.Truncate(g.db.Path(), 4096); err != nil {
		t.Skipf("this system does not truncate a mapped file: %v", err)
	}
	if err := g.compare(); !errors.Is(err, ErrCorrupt) {
		t.Errorf("got %v, want %v", err, ErrCorrupt)
	}
}

func TestGuard_ReadsDuringWrites(t *testing.T) {
	t.Parallel()
	r := newRandom(t)
	g := openGuarded(t)
	var done atomic.Bool
	var readers sync.WaitGroup
	for range 3 {
		readers.Go(func() {
			for !done.Load() && g.Err() == nil {
				_ = g.View(func(s *Snapshot) error { // g.Err reports a failure
					s.verifyAll()
					return nil
				})
			}
		})
	}
	var err error
	for range 200 {
		err = errors.Join(err, g.change(r, 20, 0.3))
	}
	done.Store(true)
	readers.Wait()
	must(t, errors.Join(err, g.compare()))
}
