package blobs_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/cluster/blobs"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/atrest/atresttest"
	"cohort/dataplane/lake"
	"cohort/dataplane/storage/badblock/badblocktest"
)

// site is a coordinator in a test. It has a replicated store and a local store, which the other sites access as
// blobs.Copies.
type site struct {
	*lake.DirStore
	dir    string
	store  *blobs.Store
	down   bool
	old    bool // simulates a release without digests
	page   int  // page size of List; 0 means 2
	listed int  // number of hashes that List has returned
}

var errDown = errors.New("connection refused")

func (s *site) Has(ctx context.Context, hash string) (bool, error) {
	if s.down {
		return false, errDown
	}
	return s.DirStore.Has(ctx, hash)
}

func (s *site) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	if s.down {
		return nil, errDown
	}
	return s.DirStore.Get(ctx, hash)
}

func (s *site) Send(ctx context.Context, _ string, open func() (io.ReadCloser, error)) error {
	if s.down {
		return errDown
	}
	r, err := open()
	if err != nil {
		return err
	}
	_, _, err = s.Put(ctx, r)
	return errors.Join(err, r.Close())
}

func (s *site) List(_ context.Context, after string) ([]string, error) {
	if s.down {
		return nil, errDown
	}
	page, err := s.DirStore.List(after, cmp.Or(s.page, 2))
	s.listed += len(page)
	return page, err
}

func (s *site) Digests(context.Context) (map[string]string, error) {
	switch {
	case s.down:
		return nil, errDown
	case s.old:
		return nil, &wire.Error{Code: wire.CodeNotFound}
	}
	return s.DirStore.Digests()
}

// cluster returns n coordinators, all of which are voters.
func cluster(t testing.TB, n int) []*site {
	t.Helper()
	all := make([]*site, n)
	members := make([]blobs.Member, n)
	for k := range all {
		dir := t.TempDir()
		own, err := lake.OpenDirStore(dir)
		if err != nil {
			t.Fatal(err)
		}
		id := fmt.Sprint("c", k+1)
		all[k] = &site{DirStore: own, dir: dir}
		all[k].store = blobs.New(blobs.Config{
			ID: id, Own: own, Members: func() []blobs.Member { return members }, Logger: slog.New(slog.DiscardHandler),
		})
		members[k] = blobs.Member{ID: id, Voter: true, Copies: all[k]}
	}
	return all
}

func (s *site) holds(t *testing.T, text string) bool {
	t.Helper()
	has, err := s.DirStore.Has(t.Context(), lake.Hash([]byte(text)))
	if err != nil {
		t.Fatal(err)
	}
	return has
}

func put(t *testing.T, s *site, text string) error {
	t.Helper()
	hash, size, err := s.store.Put(t.Context(), strings.NewReader(text))
	if err == nil && (hash != lake.Hash([]byte(text)) || size != int64(len(text))) {
		t.Errorf("put %q: %s, %d", text, hash, size)
	}
	return err
}

func unavailable(err error) bool {
	e, ok := errors.AsType[*wire.Error](err)
	return ok && e.Code == wire.CodeNoLeader
}

func TestPut_RequiresMajority(t *testing.T) {
	t.Parallel()
	all := cluster(t, 3)
	all[2].down = true
	if err := put(t, all[0], "two of three"); err != nil || !all[1].holds(t, "two of three") {
		t.Errorf("with one down: %v", err)
	}
	all[1].down = true
	err := put(t, all[0], "one of three")
	want := " is stored on 1 of 3 coordinators, but 2 are required: "
	if !unavailable(err) || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "c2: connection refused") {
		t.Errorf("with two down: %v", err)
	}
	if has, err := all[0].store.Has(t.Context(), lake.Hash([]byte("one of three"))); has || !unavailable(err) {
		t.Errorf("it is said to be there: %t, %v", has, err)
	}
	all[1].down = false
	if has, err := all[0].store.Has(t.Context(), lake.Hash([]byte("one of three"))); !has || err != nil || !all[1].holds(t, "one of three") {
		t.Errorf("whoever asks for it has it spread: %t, %v", has, err)
	}
}

func TestGet_FetchesMissingBlobFromPeer(t *testing.T) {
	t.Parallel()
	all := cluster(t, 3)
	all[0].down = true
	if err := put(t, all[1], "text"); err != nil {
		t.Fatal(err)
	}
	all[0].down = false
	hash := lake.Hash([]byte("text"))
	if got, err := lake.Read(t.Context(), all[0].store, hash); string(got) != "text" || err != nil || !all[0].holds(t, "text") {
		t.Errorf("read %q, %v", got, err)
	}
	strange := lake.Hash([]byte("strange"))
	all[1].down = true // two of three lack the blob, so no majority can have it
	if _, err := all[0].store.Get(t.Context(), strange); !errors.Is(err, lake.ErrNotFound) {
		t.Errorf("nobody has it: %v", err)
	}
	if has, err := all[0].store.Has(t.Context(), strange); has || err != nil {
		t.Errorf("nobody has it: %t, %v", has, err)
	}
	all[2].down = true
	if _, err := all[0].store.Get(t.Context(), strange); !unavailable(err) {
		t.Errorf("somebody may have it: %v", err)
	}
}

func TestGet_RepairsCorruptBlob(t *testing.T) {
	t.Parallel()
	all := cluster(t, 2)
	if err := put(t, all[0], "text"); err != nil {
		t.Fatal(err)
	}
	hash := lake.Hash([]byte("text"))
	if err := os.WriteFile(filepath.Join(all[0].dir, hash[:2], hash), []byte("test"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := lake.Read(t.Context(), all[0].store, hash); !errors.Is(err, lake.ErrCorrupt) {
		t.Errorf("read %q, %v", got, err)
	}
	if got, err := lake.Read(t.Context(), all[0].store, hash); string(got) != "text" || err != nil {
		t.Errorf("the second time: %q, %v", got, err)
	}
}

func TestGet_RepairsBadBlockButKeepsTheOnlyCopy(t *testing.T) {
	t.Parallel()
	text := strings.Repeat("long text ", 1000)
	hash := lake.Hash([]byte(text))
	for _, keys := range []*atrest.Keyring{nil, atresttest.NewKeyring(t)} {
		for block := range 3 {
			all := cluster(t, 2)
			all[0].WithKeys(keys)
			if err := put(t, all[0], text); err != nil {
				t.Fatal(err)
			}
			path := filepath.Join(all[0].dir, hash[:2], hash)
			badblocktest.Break(t, path, block)
			for _, down := range []bool{true, false} {
				all[1].down = down
				if _, err := lake.Read(t.Context(), all[0].store, hash); !errors.Is(err, lake.ErrCorrupt) {
					t.Errorf("block %d: Read = %v, want ErrCorrupt", block, err)
				}
				if _, err := os.Lstat(path); err != nil {
					t.Errorf("block %d: the file was removed: %v", block, err)
				}
			}
			if got, err := lake.Read(t.Context(), all[0].store, hash); string(got) != text {
				t.Errorf("block %d: got %d bytes after the repair, want %d: %v", block, len(got), len(text), err)
			}
		}
	}
}

func TestSync_CopiesBlobsMissedWhileOffline(t *testing.T) {
	t.Parallel()
	all := cluster(t, 3)
	all[2].down = true
	for k := range 9 { // enough blobs for several pages of List
		if err := put(t, all[k%2], fmt.Sprint("blob", k)); err != nil {
			t.Fatal(err)
		}
	}
	torn := lake.Hash([]byte("blob4"))
	for _, s := range all[:2] {
		if err := os.Truncate(filepath.Join(s.dir, torn[:2], torn), 1); err != nil {
			t.Fatal(err)
		}
	}
	all[0].down, all[1].down = true, true
	if err := all[2].store.Sync(t.Context()); !unavailable(err) {
		t.Errorf("nobody was asked: %v", err)
	}
	all[1].down = false
	if err := all[2].store.Sync(t.Context()); err != nil {
		t.Error(err)
	}
	for k := range 9 {
		if text := fmt.Sprint("blob", k); all[2].holds(t, text) != (k != 4) {
			t.Errorf("%s: held is %t", text, k == 4)
		}
	}
	if got := all[2].store.Copied(); got != 8 {
		t.Errorf("copied blobs = %d, want 8", got)
	}
}

func TestSync_SkipsRemovedBlob(t *testing.T) {
	t.Parallel()
	all := cluster(t, 3)
	if err := put(t, all[0], "checkpoint"); err != nil {
		t.Fatal(err)
	}
	hash := lake.Hash([]byte("checkpoint"))
	if err := all[0].store.Remove(hash); err != nil {
		t.Fatal(err)
	}
	if err := all[0].store.Sync(t.Context()); err != nil || all[0].holds(t, "checkpoint") {
		t.Errorf("the others, who have not removed it yet, gave it back: %v", err)
	}
	if got, err := lake.Read(t.Context(), all[0].store, hash); err != nil || string(got) != "checkpoint" {
		t.Errorf("who asks for it gets it all the same: %q, %v", got, err)
	}
}

// A blob with an erased student's data is accepted from neither another coordinator nor a client. It is not served
// either, even while its file still exists.
func TestStore_NeitherAcceptsNorServesErasedBlob(t *testing.T) {
	t.Parallel()
	all := cluster(t, 3)
	for _, text := range []string{"of a student", "of others"} {
		if err := put(t, all[0], text); err != nil {
			t.Fatal(err)
		}
	}
	hash := lake.Hash([]byte("of a student"))
	config := all[0].store.Config
	config.Own, config.IsErased = all[0].DirStore, func(h string) bool { return h == hash }
	knows := blobs.New(config)
	if has, err := knows.Has(t.Context(), hash); has || err != nil || !all[0].holds(t, "of a student") {
		t.Errorf("it is said to be there: %t, %v", has, err)
	}
	if _, err := knows.Get(t.Context(), hash); !errors.Is(err, lake.ErrNotFound) {
		t.Errorf("it is given out: %v", err)
	}
	if err := errors.Join(all[0].Remove(hash), all[0].Remove(lake.Hash([]byte("of others")))); err != nil {
		t.Fatal(err)
	}
	if err := knows.Sync(t.Context()); err != nil || all[0].holds(t, "of a student") || !all[0].holds(t, "of others") {
		t.Errorf("after a comparison with the others: %v", err)
	}
	_, _, err := knows.Put(t.Context(), strings.NewReader("of a student"))
	if e, ok := errors.AsType[*wire.Error](err); !ok || e.Code != wire.CodeConflict || !strings.Contains(e.Message, "erased student") || all[0].holds(t, "of a student") {
		t.Errorf("a client has stored it: %v", err)
	}
}
