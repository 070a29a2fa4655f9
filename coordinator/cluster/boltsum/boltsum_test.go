package boltsum

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"
	bolt "go.etcd.io/bbolt"

	"cohort/dataplane/support/seedtest"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newRandom(t testing.TB) *rand.Rand {
	t.Helper()
	seed := seedtest.Seed(t)
	return rand.New(rand.NewPCG(seed, 0))
}

// use opens a file, calls f and closes the file.
func use(t testing.TB, path string, f func(*bolt.DB) error) {
	t.Helper()
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true, NoGrowSync: true, PageSize: 1024})
	must(t, err)
	must(t, errors.Join(f(db), db.Close()))
}

// writeRandomly puts and deletes keys in a large bucket and in an inline bucket. A third bucket stays empty.
func writeRandomly(t testing.TB, path string, random *rand.Rand, writes, keys int) {
	t.Helper()
	use(t, path, func(db *bolt.DB) error {
		return Update(db, func(tx *Tx) (err error) {
			for _, name := range []string{"large", "small", "empty"} {
				_, failed := tx.CreateBucketIfNotExists([]byte(name))
				err = errors.Join(err, failed)
			}
			for range writes {
				key := fmt.Appendf(nil, "key%d", random.IntN(keys))
				switch n := random.IntN(20); {
				case n < 8:
					err = errors.Join(err, tx.Delete("large", key))
				case n == 8:
					err = errors.Join(err, tx.Put("small", key[:4], nil))
				case n == 9:
					err = errors.Join(err, tx.Put("large", key, bytes.Repeat(key, 300))) // needs overflow pages
				default:
					err = errors.Join(err, tx.Put("large", key, bytes.Repeat(key, n%5)))
				}
			}
			return err
		})
	})
}

// content returns all buckets and key-value pairs of a file. It reads each value with Get, so that lookups are tested
// too.
func content(t testing.TB, path string) map[string]string {
	t.Helper()
	all := map[string]string{}
	use(t, path, func(db *bolt.DB) error {
		return db.Update(func(tx *bolt.Tx) error {
			return tx.ForEach(func(name []byte, b *bolt.Bucket) error {
				if len(name) == len(checksumBucket) { // skip the checksum bucket by length, because a bit flip may have renamed it
					return nil
				}
				all[string(name)] = ""
				return b.ForEach(func(key, _ []byte) error {
					all[string(name)+"/"+string(key)] = string(b.Get(key))
					return nil
				})
			})
		})
	})
	return all
}

func TestVerify_AcceptsEveryFileThatUpdateWrites(t *testing.T) {
	t.Parallel()
	path, random := filepath.Join(t.TempDir(), "file.db"), newRandom(t)
	must(t, Verify(path))
	for range 100 {
		writeRandomly(t, path, random, random.IntN(600), 3000)
		must(t, Verify(path))
	}
}

func TestVerify_AcceptsAWriteWithoutTheChecksum(t *testing.T) {
	t.Parallel()
	path, random := filepath.Join(t.TempDir(), "file.db"), newRandom(t)
	writeRandomly(t, path, random, 100, 100)
	use(t, path, func(db *bolt.DB) error {
		return db.Update(func(tx *bolt.Tx) error {
			return tx.Bucket([]byte("large")).Put([]byte("old"), []byte("previous release"))
		})
	})
	must(t, Verify(path))

	writeRandomly(t, path, random, 1, 100)
	must(t, Verify(path))
	text, err := os.ReadFile(path)
	must(t, err)
	must(t, os.WriteFile(path, bytes.ReplaceAll(text, []byte("previous"), []byte("qrevious")), 0o600))
	if err := Verify(path); !errors.Is(err, ErrCorrupt) {
		t.Errorf("after the next Update, Verify of a changed value = %v, want ErrCorrupt", err)
	}
}

func TestVerify_DetectsEveryBitFlipThatChangesData(t *testing.T) {
	t.Parallel()
	path, random := filepath.Join(t.TempDir(), "file.db"), newRandom(t)
	for range 3 {
		writeRandomly(t, path, random, 80, 150)
	}
	text, err := os.ReadFile(path)
	must(t, err)
	want, reported := content(t, path), 0
	for range 3000 {
		at, bit := random.IntN(len(text)), byte(1)<<random.IntN(8)
		if random.IntN(2) == 0 {
			at -= at%1024 - random.IntN(80) // in the header or the first elements of a page
		}
		text[at] ^= bit
		if err := verifyContent(bytes.NewReader(text), int64(len(text))); errors.Is(err, ErrCorrupt) {
			reported++
		} else {
			must(t, errors.Join(err, os.WriteFile(path, text, 0o600)))
			if diff := cmp.Diff(want, content(t, path)); diff != "" {
				t.Fatalf("flipping bit %#x of byte %d was not reported (-want +got):\n%s", bit, at, diff)
			}
		}
		text[at] ^= bit
	}
	if reported < 100 {
		t.Errorf("%d flips were reported, want at least 100", reported)
	}
}

func FuzzVerify(f *testing.F) {
	path := filepath.Join(f.TempDir(), "file.db")
	writeRandomly(f, path, rand.New(rand.NewPCG(1, 0)), 40, 40)
	text, err := os.ReadFile(path)
	must(f, err)
	for _, size := range []int{1, 80, 1100, 2048, 4096, len(text)} {
		f.Add(text[:size])
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if err := verifyContent(bytes.NewReader(text), int64(len(text))); err != nil && !errors.Is(err, ErrCorrupt) {
			t.Errorf("verify = %v, want nil or ErrCorrupt", err)
		}
	})
}

func BenchmarkVerify(b *testing.B) {
	for _, keys := range []int{20_000, 200_000} {
		b.Run(strconv.Itoa(keys), func(b *testing.B) {
			path, random := filepath.Join(b.TempDir(), "file.db"), rand.New(rand.NewPCG(1, 0))
			for range keys / 2000 {
				writeRandomly(b, path, random, 4000, keys)
			}
			info, err := os.Stat(path)
			must(b, err)
			b.SetBytes(info.Size())
			for b.Loop() {
				must(b, Verify(path))
			}
		})
	}
}
