package backup_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"cohort/coordinator/ops/backup"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/lake"
	"cohort/dataplane/storage/archive"
	"cohort/dataplane/storage/objectstore/objectstoretest"
	"cohort/dataplane/support/tiertest"
)

// agingPlace is a backup location in which a test can simulate the passage of time.
type agingPlace struct {
	archive.Store
	where string
	age   func(by time.Duration) // makes all files older
}

func openAging(t *testing.T, kind string) agingPlace {
	t.Helper()
	p := agingPlace{}
	if kind == "bucket" {
		s := objectstoretest.StartS3(t)
		p.where, p.age = s.URL("backups"), s.Age
	} else {
		dir := t.TempDir()
		p.where, p.age = dir, func(by time.Duration) { ageDir(t, dir, by) }
	}
	store, err := archive.OpenStore(t.Context(), p.where)
	if err != nil {
		t.Fatal(err)
	}
	p.Store = store
	return p
}

func ageDir(t *testing.T, dir string, by time.Duration) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		old := info.ModTime().Add(-by)
		return os.Chtimes(path, old, old)
	})
	if err != nil {
		t.Error(err)
	}
}

func (p agingPlace) save(t *testing.T, c *cluster, keys atrest.Keys) string {
	t.Helper()
	s, err := backup.SaveToStore(t.Context(), c, p, keys, nil)
	if err != nil {
		t.Fatal(err)
	}
	return s.Name
}

// names lists the snapshots that can be read with the given keys.
func (p agingPlace) names(t *testing.T, keys atrest.Keys) []string {
	t.Helper()
	names, err := backup.List(t.Context(), backup.OpenIn(p, keys))
	if e, ok := errors.AsType[*wire.Error](err); ok && e.Code == wire.CodeNotFound {
		return nil // the location has only snapshots encrypted with other keys
	}
	if err != nil {
		t.Fatal(err)
	}
	return names
}

// checkAll returns an error if any snapshot in the location is corrupt or incomplete.
func (p agingPlace) checkAll(t *testing.T, keys atrest.Keys) error {
	t.Helper()
	for _, keys := range []atrest.Keys{nil, keys} { // the pass without keys ensures that an encrypted copy cannot hide a missing file
		from := backup.OpenIn(p, keys)
		for _, name := range p.names(t, keys) {
			m, err := backup.Read(t.Context(), from, name)
			if err == nil {
				err = backup.Check(t.Context(), from, m, nil)
			}
			if err != nil {
				return fmt.Errorf("snapshot %s: %w", name, err)
			}
		}
	}
	return nil
}

const keep = 72 * time.Hour

func TestPrune_RemovesOldSnapshotsAndUnreferencedFiles(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"folder", "bucket"} {
		p, c, keys := openAging(t, kind), filled(t), newKeys(t)
		var names []string
		for day := range 6 {
			only := c.put(fmt.Sprint("only of day ", day))
			names = append(names, p.save(t, c, map[bool]atrest.Keys{true: keys}[day > 0])) // day 0 is unencrypted
			delete(c.blobs, only)
			p.age(24 * time.Hour)
		}
		would, err := backup.Prune(t.Context(), p.where, keys, keep, true)
		if err != nil || len(p.names(t, keys)) != 6 {
			t.Errorf("%s: a dry run: %v, %v is left", kind, err, p.names(t, keys))
		}
		did, err := backup.Prune(t.Context(), p.where, keys, keep, false)
		if d := cmp.Diff(would, did); err != nil || d != "" {
			t.Errorf("%s: %v, unlike the dry run: %s", kind, err, d)
		}
		// The six snapshots are now 6, 5, ..., 1 days old.
		if d := cmp.Diff(names[:3], did.Snapshots); d != "" || did.Files < 32 || did.Bytes == 0 {
			t.Errorf("%s: %+v was removed: %s", kind, did, d)
		}
		if d := cmp.Diff(names[3:], p.names(t, keys)); d != "" {
			t.Errorf("%s: what is left: %s", kind, d)
		}
		if err := p.checkAll(t, keys); err != nil {
			t.Errorf("%s: %v", kind, err)
		}
		c.put("only of day 5")
		same(t, c, restored(t, p.where, keys))
	}
}

func TestPrune_KeepsNewestCompleteSnapshotOfEachCluster(t *testing.T) {
	t.Parallel()
	p, c := openAging(t, "folder"), filled(t)
	complete := p.save(t, c, nil)
	c.put("lost")
	incomplete := p.save(t, c, nil)
	p.age(100 * keep)
	hash := lake.Hash([]byte("lost"))
	lost := "blobs/" + hash[:2] + "/" + hash
	if err := p.Remove(t.Context(), lost); err != nil {
		t.Fatal(err)
	}
	prune := func() {
		t.Helper()
		if _, err := backup.Prune(t.Context(), p.where, nil, keep, false); err != nil {
			t.Fatal(err)
		}
	}
	prune()
	if d := cmp.Diff([]string{complete, incomplete}, p.names(t, nil)); d != "" {
		t.Errorf("one without a file takes the place of the one before: %s", d)
	}
	if err := p.Put(t.Context(), lost, strings.NewReader("lost")); err != nil {
		t.Fatal(err)
	}
	c.name = "another"
	other := p.save(t, c, nil)
	p.age(100 * keep)
	prune()
	if d := cmp.Diff([]string{incomplete, other}, p.names(t, nil)); d != "" {
		t.Errorf("two clusters: %s", d)
	}
}

// Files left by a failed save are kept for a day, so that the next save can reuse them.
func TestPrune_KeepsOrphanedFilesForOneDay(t *testing.T) {
	t.Parallel()
	p := openAging(t, "folder")
	p.save(t, filled(t), nil)
	if err := p.Put(t.Context(), "blobs/ab/abcd", strings.NewReader("left")); err != nil {
		t.Fatal(err)
	}
	for _, want := range []int{0, 1} {
		did, err := backup.Prune(t.Context(), p.where, nil, keep, false)
		if err != nil || did.Files != want || len(did.Snapshots) > 0 {
			t.Errorf("%+v was removed, want %d file: %v", did, want, err)
		}
		p.age(25 * time.Hour)
	}
}

// A prune removes nothing if it cannot determine which files a snapshot needs.
func TestPrune_RemovesNothingIfSnapshotIsCorrupt(t *testing.T) {
	t.Parallel()
	p, c := openAging(t, "folder"), filled(t)
	p.save(t, c, nil)
	c.put("new")
	last := p.save(t, c, nil)
	p.age(2 * keep)
	m, err := backup.Read(t.Context(), p, last)
	if err != nil {
		t.Fatal(err)
	}
	list := m.BlobList.Parts[0]
	list = "parts/" + list[:2] + "/" + list
	for _, name := range []string{"snapshots/" + last + ".json", list} {
		path := filepath.Join(p.where, name)
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, text[1:], 0o600); err != nil {
			t.Fatal(err)
		}
		_, err = backup.Prune(t.Context(), p.where, nil, keep, false)
		if !errors.Is(err, backup.ErrCorrupt) || !strings.Contains(err.Error(), last) || len(p.names(t, nil)) != 2 {
			t.Errorf("%s is damaged: %v", name, err)
		}
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := p.checkAll(t, nil); err != nil {
		t.Error(err)
	}
}

// appendOnly is a store whose credentials do not permit removing files.
type appendOnly struct{ archive.Store }

func (appendOnly) Remove(context.Context, ...string) error { return fs.ErrPermission }

func TestPrune_IsLockedOutDuringSave(t *testing.T) {
	t.Parallel()
	p, c := openAging(t, "folder"), filled(t)
	p.save(t, c, nil)
	c.put("new")
	tried := false
	c.fault = func(string) error {
		if tried {
			return nil
		}
		tried = true
		if _, err := backup.Prune(t.Context(), p.where, nil, keep, false); !errors.Is(err, backup.ErrLocked) || !strings.Contains(err.Error(), "locks/save-") {
			t.Errorf("a prune during a save: %v", err)
		}
		return nil
	}
	if _, err := backup.SaveToStore(t.Context(), c, appendOnly{p}, nil, nil); err != nil || !tried {
		t.Fatal(err)
	}
	if _, err := backup.Prune(t.Context(), p.where, nil, keep, false); err != nil {
		t.Errorf("after a save that could not remove its lock: %v", err)
	}
	if err := p.ListFiles(t.Context(), "locks/", func(f archive.File) { t.Errorf("%s is left", f.Name) }); err != nil {
		t.Error(err)
	}
}

var errKilled = errors.New("the process was killed")

// process is a save or prune that is single-stepped: each store operation waits for a call of step.
type process struct {
	archive.Store
	prunes       bool
	permit, did  chan struct{}
	killed, done chan struct{}
	err          error // valid once done is closed
	locks        int   // number of lock files written
}

func start(to archive.Store, prunes bool, run func(archive.Store) error) *process {
	p := &process{to, prunes, make(chan struct{}), make(chan struct{}), make(chan struct{}), make(chan struct{}), nil, 0}
	go func() {
		defer close(p.done)
		p.err = run(p)
	}()
	return p
}

// step permits one operation. It returns false if the process has ended.
func (p *process) step() bool {
	select {
	case p.permit <- struct{}{}:
		<-p.did
		return true
	case <-p.done:
		return false
	}
}

// steps permits n operations. It returns false if the process ends first.
func (p *process) steps(n int) bool {
	for range n {
		if !p.step() {
			return false
		}
	}
	return true
}

// maySleep reports whether the test may pause the process until its lock expires. It is false for a prune, because a
// real prune stops before its lock expires. It is also false for a save that has written its second lock file, because
// such a save is assumed to finish its last two operations within a day.
func (p *process) maySleep() bool { return !p.prunes && p.locks < 2 }

func (p *process) kill() {
	close(p.killed)
	<-p.done
}

func (p *process) do(operation func() error) error {
	select {
	case <-p.killed:
		return errKilled
	case <-p.permit:
	}
	defer func() { p.did <- struct{}{} }()
	return operation()
}

func (p *process) Put(ctx context.Context, name string, r io.Reader) error {
	return p.do(func() error {
		if strings.HasPrefix(name, "locks/") {
			p.locks++
		}
		return p.Store.Put(ctx, name, r)
	})
}

func (p *process) Open(ctx context.Context, name string) (r io.ReadCloser, err error) {
	err = p.do(func() error { r, err = p.Store.Open(ctx, name); return err })
	return r, err
}

func (p *process) List(ctx context.Context, prefix string, visit func(string, int64)) error {
	return p.do(func() error { return p.Store.List(ctx, prefix, visit) })
}

func (p *process) ListFiles(ctx context.Context, prefix string, visit func(archive.File)) error {
	return p.do(func() error { return p.Store.ListFiles(ctx, prefix, visit) })
}

// Remove removes one file at a time, so that the process can be killed between files.
func (p *process) Remove(ctx context.Context, names ...string) error {
	for _, name := range names {
		if err := p.do(func() error { return p.Store.Remove(ctx, name) }); err != nil {
			return err
		}
	}
	return nil
}

// A save reuses a file that only an old snapshot references, while a prune runs concurrently. All snapshots must be
// complete afterwards, regardless of where the prune interrupts the save and where the save interrupts the prune.
func TestPrune_IsSafeAtAnyPointOfConcurrentSave(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	stride := tiertest.Pick(2, 1)
	if testing.Short() {
		stride = 4
	}
	for _, pause := range []time.Duration{0, 25 * time.Hour} { // how long the save is paused; its lock expires after 24 hours
		saved := 0
		for before, more := 0, true; more; before += stride {
			for within, pruning := 0, true; pruning; within += stride {
				p, c := openAging(t, "bucket"), newCluster(t)
				c.put("always")
				again := c.put("again")
				p.save(t, c, nil)
				delete(c.blobs, again)
				p.save(t, c, nil)
				p.age(48 * time.Hour)
				c.put("again")
				save := start(p, false, func(to archive.Store) error {
					_, err := backup.SaveToStore(t.Context(), c, to, nil, nil)
					return err
				})
				more = save.steps(before)
				if save.maySleep() {
					p.age(pause)
				}
				prune := start(p, true, func(at archive.Store) error {
					_, err := backup.PruneStore(t.Context(), at, nil, backup.MinKeep, false)
					return err
				})
				pruning = prune.steps(within)
				save.steps(1000)
				prune.steps(1000)
				if err := p.checkAll(t, nil); err != nil {
					t.Fatalf("a prune that is interrupted after %d operations, after %d of a save and %s: %v", within, before, pause, err)
				}
				if save.err == nil {
					saved++
				}
			}
		}
		if saved == 0 {
			t.Errorf("with a pause of %s no save succeeds", pause)
		}
	}
}

// world is the state of the property test: a cluster whose blobs change, a backup location, and the running saves and
// prunes.
type world struct {
	t       *testing.T
	place   agingPlace
	keys    atrest.Keys
	cluster *cluster
	running []*process
	newest  string
	checked []string // the files that existed at the last check
}

func (w *world) change(r *rapid.T) {
	text := fmt.Sprint("blob ", rapid.IntRange(0, 5).Draw(r, "blob"))
	hash := w.cluster.put(text)
	if rapid.Bool().Draw(r, "gone") {
		w.cluster.mu.Lock()
		delete(w.cluster.blobs, hash)
		w.cluster.mu.Unlock()
	}
}

func (w *world) save(r *rapid.T) {
	keys := rapid.SampledFrom([]atrest.Keys{nil, nil, w.keys}).Draw(r, "keys")
	w.running = append(w.running, start(w.place, false, func(to archive.Store) error {
		_, err := backup.SaveToStore(w.t.Context(), w.cluster, to, keys, nil)
		return err
	}))
}

func (w *world) prune(*rapid.T) {
	w.running = append(w.running, start(w.place, true, func(at archive.Store) error {
		_, err := backup.PruneStore(w.t.Context(), at, w.keys, backup.MinKeep, false)
		return err
	}))
}

// run advances a random process by a random number of operations.
func (w *world) run(r *rapid.T) {
	if len(w.running) == 0 {
		r.Skip("nothing runs")
	}
	k := rapid.IntRange(0, len(w.running)-1).Draw(r, "process")
	if !w.running[k].steps(rapid.SampledFrom([]int{1, 2, 3, 5, 10, 1000}).Draw(r, "operations")) {
		w.end(r, k)
	}
}

// end checks the error of a process that has ended, and removes the process from w.running.
func (w *world) end(r *rapid.T, k int) {
	if err := w.running[k].err; err != nil && !errors.Is(err, backup.ErrLocked) && !errors.Is(err, errKilled) && !strings.Contains(err.Error(), "expired and was removed") {
		r.Fatalf("a process has failed: %v", err)
	}
	w.running = slices.Delete(w.running, k, k+1)
}

func (w *world) kill(r *rapid.T) {
	if len(w.running) == 0 {
		r.Skip("nothing runs")
	}
	k := rapid.IntRange(0, len(w.running)-1).Draw(r, "process")
	w.running[k].kill()
	w.end(r, k)
}

// wait lets time pass.
func (w *world) wait(r *rapid.T) {
	if slices.ContainsFunc(w.running, func(p *process) bool { return !p.maySleep() }) {
		r.Skip("a process does not live that long")
	}
	w.place.age(time.Duration(rapid.SampledFrom([]int{1, 13, 25}).Draw(r, "hours")) * time.Hour)
}

func (w *world) check(r *rapid.T) {
	var files []string
	if err := w.place.List(w.t.Context(), "", func(name string, _ int64) { files = append(files, name) }); err != nil {
		r.Fatal(err)
	}
	if slices.Equal(files, w.checked) {
		return
	}
	w.checked = files
	if err := w.place.checkAll(w.t, w.keys); err != nil {
		r.Fatal(err)
	}
	names := w.place.names(w.t, w.keys)
	if len(names) > 0 {
		w.newest = max(w.newest, names[len(names)-1])
	}
	if w.newest != "" && !slices.Contains(names, w.newest) {
		r.Fatalf("the newest snapshot %s is gone; there are %v", w.newest, names)
	}
}

// Saves and prunes run concurrently and are killed at random points. Every snapshot must stay complete, and the newest
// snapshot must never be removed. After a final prune, no unreferenced blobs remain.
func TestSnapshots_StayCompleteWhenSavesAndPrunesCrash(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"folder", "bucket"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			rapid.Check(t, func(r *rapid.T) {
				w := &world{t: t, place: openAging(t, kind), keys: newKeys(t), cluster: newCluster(t)}
				w.cluster.jobs(0, 1)
				r.Repeat(map[string]func(*rapid.T){
					"change": w.change, "save": w.save, "prune": w.prune, "run": w.run, "run on": w.run, "run further": w.run,
					"kill": w.kill, "wait": w.wait, "": w.check,
				})
				for len(w.running) > 0 {
					w.running[0].kill()
					w.end(r, 0)
				}
				w.finish(r)
			})
		})
	}
}

// finish runs one uninterrupted save and prune, and checks the result.
func (w *world) finish(r *rapid.T) {
	w.place.age(25 * time.Hour)
	w.place.save(w.t, w.cluster, nil)
	w.place.age(25 * time.Hour)
	if _, err := backup.Prune(w.t.Context(), w.place.where, w.keys, backup.MinKeep, false); err != nil {
		r.Fatal(err)
	}
	w.check(r)
	blobs := 0
	if err := w.place.List(w.t.Context(), "", func(name string, _ int64) {
		if strings.Contains(name, "blobs/") {
			blobs++
		}
	}); err != nil {
		r.Fatal(err)
	}
	if names := w.place.names(w.t, w.keys); len(names) != 1 || blobs != len(w.cluster.blobs) {
		r.Fatalf("%d blobs and the snapshots %v are left, want %d and one", blobs, names, len(w.cluster.blobs))
	}
}
