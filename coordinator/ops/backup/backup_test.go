package backup_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/client"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/ops/backup"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/lake"
	"cohort/dataplane/storage/archive"
	"cohort/dataplane/support/tiertest"
)

// cluster is an in-memory Cluster and Target, with a state and blobs.
type cluster struct {
	t     testing.TB
	state *state.Store
	index uint64

	mu    sync.Mutex // guards the fields below
	blobs map[string][]byte
	fault func(hash string) error // injects an error when a blob is read; may be nil

	checkpoints []string // reported as checkpoints in each snapshot
	taken       int64
	name        string
	forgotten   []wire.ForgottenStudent
}

func newCluster(t testing.TB) *cluster {
	c := &cluster{t: t, state: state.New(), blobs: map[string][]byte{}, taken: 1_700_000_000_000, name: "test"}
	c.apply(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
	return c
}

func (c *cluster) apply(n wire.Number, body any) {
	c.t.Helper()
	env, err := state.Envelope(n, body, "test", "")
	if err != nil {
		c.t.Fatal(err)
	}
	c.index++
	env.Time = 1_700_000_000_000 + int64(c.index)
	if out := c.state.Apply(c.index, env); out.Code != wire.OK {
		c.t.Fatalf("command %d: %+v", n, out)
	}
}

func (c *cluster) put(text string) string {
	hash := lake.Hash([]byte(text))
	c.mu.Lock()
	defer c.mu.Unlock()
	c.blobs[hash] = []byte(text)
	return hash
}

func (c *cluster) jobs(from, to int) {
	for k := from; k < to; k++ {
		id := fmt.Sprintf("job-%06d", k)
		c.apply(wire.CmdSubmitJob, wire.SubmitJob{
			Job:    wire.Job{ID: id, Name: "some", Spec: "name: some\nkind: graph\n"},
			Stages: []wire.Stage{{Job: id, Name: "one", Kind: stagekind.Noop, Tasks: 1}},
		})
	}
}

func (c *cluster) Snapshot(context.Context) (*client.Snapshot, error) {
	v := c.state.Read()
	var text bytes.Buffer
	if _, err := v.WriteTo(&text); err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.taken++
	return &client.Snapshot{
		SnapshotPoint: wire.SnapshotPoint{Taken: c.taken, Cluster: c.name, Level: v.Level(), Index: v.Index(), Contents: v.Contents(), Checkpoints: c.checkpoints},
		Hashes:        slices.Sorted(maps.Keys(c.blobs)), State: &text, Closer: io.NopCloser(nil),
	}, nil
}

func (c *cluster) GetBlob(_ context.Context, hash string) (io.ReadCloser, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.fault != nil {
		if err := c.fault(hash); err != nil {
			return nil, err
		}
	}
	text, ok := c.blobs[hash]
	if !ok {
		return nil, lake.ErrNotFound
	}
	return lake.Verify(io.NopCloser(bytes.NewReader(text)), hash), nil
}

func (c *cluster) ForgetRecords(_ context.Context, students []wire.ForgottenStudent) error {
	c.forgotten = students
	return nil
}

func (c *cluster) CheckRestore(context.Context) error { return nil }

func (c *cluster) HasBlob(_ context.Context, hash string) (bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, ok := c.blobs[hash]
	return ok, nil
}

func (c *cluster) PutBlob(_ context.Context, hash string, open func() (io.ReadCloser, error)) error {
	r, err := open()
	if err != nil {
		return err
	}
	defer r.Close() //nolint:errcheck // read only
	text, err := io.ReadAll(r)
	if got := c.put(string(text)); err == nil && got != hash {
		return fmt.Errorf("%s came as %s", hash, got)
	}
	return err
}

func (c *cluster) Restore(_ context.Context, _ uint64, hash string, size int64, open func() (io.ReadCloser, error)) (wire.RestoreReply, error) {
	r, err := open()
	if err != nil {
		return wire.RestoreReply{}, err
	}
	defer r.Close() //nolint:errcheck // read only
	text, err := io.ReadAll(r)
	if err == nil && (int64(len(text)) != size || lake.Hash(text) != hash) {
		err = fmt.Errorf("%d bytes of %s, want %d of %s", len(text), lake.Hash(text), size, hash)
	}
	if err == nil {
		err = c.state.Restore(bytes.NewReader(text))
	}
	return wire.RestoreReply{StateHash: c.state.Read().Hash()}, err
}

// same fails the test if the two clusters differ in their state or blobs.
func same(t *testing.T, a, b *cluster) {
	t.Helper()
	if a.state.Read().Hash() != b.state.Read().Hash() {
		t.Error("the states differ")
	}
	if d := cmp.Diff(slices.Sorted(maps.Keys(a.blobs)), slices.Sorted(maps.Keys(b.blobs))); d != "" {
		t.Error(d)
	}
}

// restored restores the newest snapshot in a location to a new cluster, and returns that cluster.
func restored(t *testing.T, where string, keys atrest.Keys) *cluster {
	t.Helper()
	from, err := backup.Open(t.Context(), where, keys)
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close() //nolint:errcheck // read only
	m, err := backup.Read(t.Context(), from, "")
	if err != nil {
		t.Fatal(err)
	}
	to := newCluster(t)
	if _, err := backup.Restore(t.Context(), from, m, nil, to, nil); err != nil {
		t.Fatal(err)
	}
	return to
}

// filled returns a cluster with 5 jobs, 30 blobs and 20 attempts.
func filled(t testing.TB) *cluster { return filledWith(t, 5, 20) }

// large returns a cluster with 200 jobs, 30 blobs and 500 attempts. Its state is saved in several parts.
func large(t testing.TB) *cluster { return filledWith(t, 200, 500) }

func filledWith(t testing.TB, jobs, attempts int) *cluster {
	c := newCluster(t)
	c.jobs(0, jobs)
	for k := range 30 {
		c.put(strings.Repeat(fmt.Sprint("blob ", k), k))
	}
	var all []wire.Attempt
	for k := range attempts {
		all = append(all, wire.Attempt{ID: fmt.Sprint(k), Student: fmt.Sprint("s", k%9), Skill: "1", Correct: k%3 == 0})
	}
	c.apply(wire.CmdAppendAttempts, wire.AppendAttempts{Attempts: all})
	return c
}

func TestRestore_ReturnsSavedData(t *testing.T) {
	t.Parallel()
	for kind, where := range map[string]string{"folder": t.TempDir() + "/all/", "file": filepath.Join(t.TempDir(), "all.zip")} {
		c := large(t)
		s, err := backup.SaveTo(t.Context(), c, where, nil, nil)
		if err != nil {
			t.Fatal(kind, err)
		}
		if s.Blobs != 30 || s.Contents.Jobs != 200 || s.Contents.Attempts != 500 || s.Added == 0 || s.Added > s.Bytes+1 {
			t.Errorf("%s: %+v, %d bytes were added", kind, s.Manifest, s.Added)
		}
		same(t, c, restored(t, where, nil))
	}
}

// A second snapshot adds only new files, and the first snapshot can still be restored.
func TestSave_AddsOnlyNewFiles(t *testing.T) {
	t.Parallel()
	c, where := large(t), t.TempDir()
	first, err := backup.SaveTo(t.Context(), c, where, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	old := c.state.Read().Hash()
	c.jobs(200, 202)
	c.put("new")
	second, err := backup.SaveTo(t.Context(), c, where, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if second.Files >= first.Files/2 {
		t.Errorf("after 1 %% has changed %d files are added, %d at first", second.Files, first.Files)
	}
	same(t, c, restored(t, where, nil))
	from, err := backup.Open(t.Context(), where, nil)
	if err != nil {
		t.Fatal(err)
	}
	names, err := backup.List(t.Context(), from)
	if d := cmp.Diff([]string{first.Name, second.Name}, names); d != "" || err != nil {
		t.Fatal(d, err)
	}
	m, err := backup.Read(t.Context(), from, first.Name)
	if err != nil || m.State.SHA256 != old {
		t.Errorf("the first one: %+v, %v, want the state %s", m, err, old)
	}
	if err := backup.Check(t.Context(), from, m, nil); err != nil {
		t.Error(err)
	}
}

// If any file is missing, truncated or altered, the error names it and the cluster is not changed.
func TestRestore_RejectsCorruptSnapshot(t *testing.T) {
	t.Parallel()
	c, where := large(t), t.TempDir()
	if _, err := backup.SaveTo(t.Context(), c, where, nil, nil); err != nil {
		t.Fatal(err)
	}
	var files []string
	err := filepath.WalkDir(where, func(path string, entry os.DirEntry, err error) error {
		if !entry.IsDir() && !strings.Contains(path, "snapshots") {
			files = append(files, path)
		}
		return err
	})
	if err != nil || len(files) < 32 {
		t.Fatal(files, err)
	}
	from, err := backup.Open(t.Context(), where, nil)
	if err != nil {
		t.Fatal(err)
	}
	m, err := backup.Read(t.Context(), from, "")
	if err != nil {
		t.Fatal(err)
	}
	for k, path := range files {
		if testing.Short() && k%4 > 0 {
			continue
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		harm, do := "missing", func() error { return os.Remove(path) }
		if len(text) > 0 && k%3 == 1 {
			altered := bytes.Clone(text)
			altered[len(altered)/2] ^= 1
			harm, do = "altered", func() error { return os.WriteFile(path, altered, 0o600) }
		} else if len(text) > 0 && k%3 == 2 {
			harm, do = "cut off", func() error { return os.WriteFile(path, text[:len(text)-1], 0o600) }
		}
		if err := do(); err != nil {
			t.Fatal(err)
		}
		to := newCluster(t)
		_, err = backup.Restore(t.Context(), from, m, nil, to, nil)
		if !errors.Is(err, backup.ErrCorrupt) || !strings.Contains(err.Error(), filepath.Base(path)) {
			t.Errorf("%s is %s: %v", path, harm, err)
		}
		if len(to.blobs) > 0 || !to.state.Read().Empty() {
			t.Errorf("%s is %s: something was restored", path, harm)
		}
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	same(t, c, restored(t, where, nil))
}

func TestRestore_RejectsAlteredManifest(t *testing.T) {
	t.Parallel()
	c, where := large(t), t.TempDir()
	s, err := backup.SaveTo(t.Context(), c, where, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(where, "snapshots", s.Name+".json")
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, bytes.Replace(text, []byte(`"attempts": 500`), []byte(`"attempts": 501`), 1), 0o600); err != nil {
		t.Fatal(err)
	}
	from, err := backup.Open(t.Context(), where, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := backup.Read(t.Context(), from, ""); !errors.Is(err, backup.ErrCorrupt) || !strings.Contains(err.Error(), s.Name) {
		t.Errorf("%v", err)
	}
}

// A failed save does not corrupt the previous snapshot.
func TestSave_KeepsPreviousSnapshotOnFailure(t *testing.T) {
	t.Parallel()
	for kind, where := range map[string]string{"folder": t.TempDir(), "file": filepath.Join(t.TempDir(), "all.zip")} {
		c := filled(t)
		s, err := backup.SaveTo(t.Context(), c, where, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		before := c.state.Read().Hash()
		c.jobs(5, 25)
		gone := c.put("the one that the bucket was lost at")
		lost := errors.New("connection lost")
		c.fault = func(hash string) error {
			if hash == gone {
				return lost
			}
			return nil
		}
		if _, err := backup.SaveTo(t.Context(), c, where, nil, nil); !errors.Is(err, lost) {
			t.Fatalf("%s: %v", kind, err)
		}
		if to := restored(t, where, nil); to.state.Read().Hash() != before || len(to.blobs) != s.Blobs {
			t.Errorf("%s: the snapshot before is not what it was", kind)
		}
	}
}

// full is a Writer that simulates a full disk. It accepts a limited number of files, and then fails partway through
// each Put with ENOSPC.
type full struct {
	backup.Writer
	room atomic.Int64
}

func (f *full) Put(ctx context.Context, name string, r io.Reader) error {
	if f.room.Add(-1) < 0 {
		return f.Writer.Put(ctx, name, io.MultiReader(io.LimitReader(r, 10), iotest.ErrReader(syscall.ENOSPC)))
	}
	return f.Writer.Put(ctx, name, r)
}

// If the disk fills up at any point of a save, the previous snapshot remains the newest and is complete. A later save
// succeeds once there is enough room.
func TestSave_KeepsPreviousSnapshotOnFullDisk(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	c, where := large(t), t.TempDir()
	if _, err := backup.SaveTo(t.Context(), c, where, nil, nil); err != nil {
		t.Fatal(err)
	}
	before := c.state.Read().Hash()
	c.jobs(200, 300)
	c.put("one")
	c.put("another")
	to, err := archive.OpenStore(t.Context(), where)
	if err != nil {
		t.Fatal(err)
	}
	defer to.Close() //nolint:errcheck // Put has already made the files durable
	failed := 0
	for ; ; failed++ {
		disk := &full{Writer: to}
		disk.room.Store(1)
		_, err := backup.Save(t.Context(), c, disk, nil)
		if err == nil {
			break
		}
		m, unread := backup.Read(t.Context(), to, "")
		if !errors.Is(err, syscall.ENOSPC) || unread != nil || m.State.SHA256 != before {
			t.Fatalf("after %d saves that failed: %v; the newest is %+v, %v", failed+1, err, m, unread)
		}
		if err := backup.Check(t.Context(), to, m, nil); err != nil {
			t.Fatalf("after %d saves that failed the snapshot before is not whole: %v", failed+1, err)
		}
	}
	if failed < 3 {
		t.Errorf("only %d saves failed", failed)
	}
	same(t, c, restored(t, where, nil))
}

// If training removes a checkpoint that the snapshot needs, a new snapshot is started.
func TestSave_RestartsIfCheckpointIsRemoved(t *testing.T) {
	t.Parallel()
	c := filled(t)
	old, next := lake.Hash([]byte("old")), c.put("next")
	c.checkpoints = []string{old}
	c.fault = func(hash string) error {
		if hash == old {
			c.checkpoints = []string{next}
		}
		return nil
	}
	s, err := backup.SaveTo(t.Context(), c, t.TempDir(), nil, nil)
	if err != nil || !slices.Equal(s.Checkpoints, []string{next}) {
		t.Errorf("%+v, %v", s.Manifest, err)
	}
	c.checkpoints, c.fault = []string{old}, nil
	if _, err := backup.SaveTo(t.Context(), c, t.TempDir(), nil, nil); err == nil || !strings.Contains(err.Error(), "checkpoint "+old) {
		t.Errorf("one that never comes: %v", err)
	}
}

// Blobs that are corrupt in the cluster are left out and listed in the manifest. All other data is saved.
func TestSave_SkipsAndListsCorruptBlobs(t *testing.T) {
	t.Parallel()
	c := filled(t)
	hash := c.put("as it was")
	c.blobs[hash] = []byte("altered")
	for _, where := range []string{t.TempDir(), filepath.Join(t.TempDir(), "all.zip")} {
		s, err := backup.SaveTo(t.Context(), c, where, nil, nil)
		if err != nil || !slices.Equal(s.Corrupt, []string{hash}) || s.Blobs != 30 {
			t.Fatalf("%+v, %v", s.Manifest, err)
		}
		if to := restored(t, where, nil); len(to.blobs) != 30 {
			t.Errorf("%d blobs are restored", len(to.blobs))
		}
	}
}
