package attempts

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/wire"
	"cohort/dataplane/storage/badblock/badblocktest"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/seedtest"
)

func flipBit(t *testing.T, path string, offset, bit int) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	check(t, err)
	var b [1]byte
	_, err = f.ReadAt(b[:], int64(offset))
	check(t, err)
	b[0] ^= 1 << bit
	_, err = f.WriteAt(b[:], int64(offset))
	check(t, errors.Join(err, f.Close()))
}

// readEverything returns the results of all kinds of reads of an index that has the given attempts.
func readEverything(x index, log []wire.Attempt) (all []any, err error) {
	seen := map[string]bool{}
	for _, a := range log {
		seq, _, seqErr := x.seqOf(a.Student, a.Key())
		all = append(all, seq)
		if seen[a.Student] && seqErr == nil {
			continue
		}
		seen[a.Student] = true
		end, through, lastErr := x.last(a.Student)
		entries, windowErr := readWindow(x, a.Student, 0, end.count)
		position, positionErr := x.position(a.Student, uint64(len(log)/2))
		seqs, seqsErr := x.seqsOf(access.MaskStudent(testKey, a.Student))
		if err := errors.Join(seqErr, lastErr, windowErr, positionErr, seqsErr); err != nil {
			return nil, err
		}
		all = append(all, end, through, entries, position, seqs)
	}
	students, _, err := x.students(nil, len(log))
	return append(all, students), err
}

// Half of the flips hit the beginning of a page, which has bbolt's header and offsets.
func TestFileIndex_NeverReturnsCorruptDataAfterBitFlip(t *testing.T) {
	t.Parallel()
	seed := seedtest.Seed(t)
	r := rand.New(rand.NewPCG(seed, 0))
	log := randomAttempts(r, 1, 400, 8)
	for format, x := range openAllFormats(t) {
		check(t, errors.Join(x.maskWith(testKey), x.add(log)))
		want, err := readEverything(x, log)
		check(t, err)
		file, _ := x.(*fileIndex)
		pageSize := file.db.Info().PageSize
		content, err := os.ReadFile(file.path)
		check(t, err)
		lastPage := len(bytes.TrimRight(content, "\x00")) / pageSize
		detected := 0
		for range 150 {
			offset := r.IntN(lastPage+1)*pageSize + r.IntN([]int{128, pageSize}[r.IntN(2)])
			bit := r.IntN(8)
			flipBit(t, file.path, offset, bit)
			got, err := readEverything(file, log)
			switch {
			case isCorruption(err):
				detected++
			case err != nil || !reflect.DeepEqual(got, want):
				t.Fatalf("format %d, bit %d of byte %d: got other results, error %v; want a corruption error", format, bit, offset, err)
			}
			flipBit(t, file.path, offset, bit)
			if err != nil { // the index fails until it is reopened
				check(t, file.close())
				file, err = openFileIndex(file.path, file.keys, nil)
				check(t, err)
			}
		}
		check(t, file.close())
		if detected == 0 {
			t.Errorf("format %d: no flip was detected", format)
		}
	}
}

// newCorruptCluster returns a cluster in which ann has three sealed attempts and one in the tail. A bit of her record in
// the index is flipped.
func newCorruptCluster(t *testing.T) (c *cluster, history []wire.StepAttempt) {
	t.Helper()
	c = newCluster(t, t.TempDir())
	c.putKey()
	c.record("bob-bob", "0", true)
	for k := range 3 {
		c.record("ann-ann", fmt.Sprint(k), k == 1)
	}
	check(t, c.Seal(t.Context()))
	history = c.record("ann-ann", "3", true)
	file, _ := c.index.(*fileIndex)
	content, err := os.ReadFile(file.path)
	check(t, err)
	flipBit(t, file.path, bytes.Index(content, access.MaskStudent(testKey, "ann-ann")), 0)
	return c, history
}

func TestLog_RebuildsCorruptIndex(t *testing.T) {
	t.Parallel()
	c, want := newCorruptCluster(t)
	_, err := c.HistoryOf(t.Context(), nil, "ann-ann")
	if reply, ok := errors.AsType[*wire.Error](err); !ok || reply.Code != wire.CodeNoLeader {
		t.Fatalf("got the error %v, want the code %v", err, wire.CodeNoLeader)
	}

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	var rebuilder sync.WaitGroup
	defer rebuilder.Wait()
	defer cancel()
	rebuilder.Go(func() { c.rebuildWhenOutdated(ctx) })
	err = poll.Every(10*time.Millisecond).Retry(ctx, func() error {
		_, err := c.HistoryOf(ctx, nil, "ann-ann")
		return err
	})
	check(t, err)
	c.record("ann-ann", "1", true) // a retry must be recognized
	check(t, c.Seal(ctx))
	if d := cmp.Diff(want, c.record("ann-ann", "3", true)); d != "" {
		t.Errorf("history (-want +got):\n%s", d)
	}
	if got := c.State.Read().AttemptLog().Last; got != 5 {
		t.Errorf("the log has %d attempts, want 5", got)
	}
}

func TestOpenIndex_DiscardsAFileWithABadBlock(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	x, err := openIndex(dir, nil)
	check(t, err)
	check(t, errors.Join(x.add(randomAttempts(rand.New(rand.NewPCG(1, 0)), 1, 20, 2)), x.close()))
	badblocktest.Break(t, filepath.Join(dir, indexName(false)), 2)
	x, err = openIndex(dir, nil)
	check(t, err)
	through, err := x.through()
	check(t, errors.Join(err, x.close()))
	if through != 0 {
		t.Errorf("got an index through attempt %d, want an empty index", through)
	}
}

// A flipped key must not hide a student from an erasure.
func TestForgetInIndex_RebuildsCorruptIndex(t *testing.T) {
	t.Parallel()
	c, _ := newCorruptCluster(t)
	c.forget("ann-ann")
	check(t, c.ForgetInIndex(t.Context(), [][]byte{access.MaskStudent(testKey, "ann-ann")}))
	if bytes.Contains(indexFiles(t, c.Dir), []byte("ann-ann")) {
		t.Error("the index still has the erased student")
	}
}
