package lake

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"cohort/dataplane/atrest"
	"cohort/dataplane/storage/badblock"
	"cohort/dataplane/storage/durable"
)

// DirStore is a blob store in a directory. A blob is the file HASH[:2]/HASH. It is written under a temporary name and
// then renamed, so a file that is named by a hash is always complete.
type DirStore struct {
	dir     string
	durable bool            // sync files and directories to disk
	keys    *atrest.Keyring // nil: files are not encrypted

	replacing sync.Mutex // held while a file is being removed or replaced by its encrypted form
	lastUseMu sync.Mutex // held while a blob's last-use time is read or set; acquired after replacing

	digests digestCache
}

var _ Blobs = (*DirStore)(nil)

// tempDir is the subdirectory for blobs that are being written.
const tempDir = "tmp"

// OpenDirStore opens or creates a durable store, in which Put syncs the file and its directory to disk. It removes
// temporary files left by a killed process, so no other process may be using the directory.
func OpenDirStore(dir string) (*DirStore, error) { return openDir(dir, true) }

// OpenCache opens a store that may lose blobs in a power cut, and creates it if needed.
func OpenCache(dir string) (*DirStore, error) { return openDir(dir, false) }

func openDir(dir string, isDurable bool) (*DirStore, error) {
	tmp := filepath.Join(dir, tempDir)
	if err := os.RemoveAll(tmp); err != nil { // remove files left by a killed process
		return nil, fmt.Errorf("clean blob store: %w", err)
	}
	err := os.MkdirAll(tmp, 0o755)
	if err == nil && isDurable {
		err = durable.SyncDir(filepath.Dir(dir)) // sync the parent, because dir may have just been created
	}
	if err != nil {
		return nil, fmt.Errorf("make blob store: %w", err)
	}
	return &DirStore{dir: dir, durable: isDurable}, nil
}

func (f *DirStore) path(hash string) string { return filepath.Join(f.dir, hash[:2], hash) }

// Put implements Blobs. If it fails, for example because the disk is full, it leaves no file
// behind.
func (f *DirStore) Put(ctx context.Context, r io.Reader) (hash string, size int64, err error) {
	sum := sha256.New()
	size, err = f.write(io.TeeReader(ContextReader(ctx, r), sum), func(temp string) error {
		hash = hex.EncodeToString(sum.Sum(nil))
		return f.publish(temp, hash)
	})
	if err != nil {
		return "", 0, fmt.Errorf("store blob: %w", err)
	}
	return hash, size, nil
}

// write copies r to a temporary file, and calls publish with the file's path to give it its final name. It returns the
// size of the content. After an error, it removes the file.
func (f *DirStore) write(r io.Reader, publish func(temp string) error) (size int64, err error) {
	w, err := os.CreateTemp(filepath.Join(f.dir, tempDir), "put-")
	if err != nil {
		return 0, err
	}
	defer func() {
		if err != nil {
			_ = os.Remove(w.Name()) // ignore a failure here, because err is more useful
		}
	}()
	var to io.Writer = w
	if f.durable {
		to = durable.NewEagerWriter(w)
	}
	size, err = f.encrypt(to, r)
	if err == nil && f.durable {
		err = w.Sync()
	}
	if err = errors.Join(err, w.Close()); err != nil {
		return 0, err
	}
	return size, publish(w.Name())
}

// publish renames a finished file to its hash.
func (f *DirStore) publish(from, hash string) error {
	to := f.path(hash)
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	if err := f.rename(from, to); err != nil {
		return err
	}
	f.digests.invalidate(hash)
	if !f.durable {
		return nil
	}
	return errors.Join(durable.SyncDir(filepath.Dir(to)), durable.SyncDir(f.dir))
}

// ContextReader returns a reader that reads from r and fails as soon as ctx has ended.
func ContextReader(ctx context.Context, r io.Reader) io.Reader { return &contextReader{ctx, r} }

type contextReader struct {
	ctx context.Context //nolint:containedctx // Read has no context parameter
	r   io.Reader
}

// Read implements io.Reader.
func (c *contextReader) Read(b []byte) (int, error) {
	if err := c.ctx.Err(); err != nil {
		return 0, err
	}
	return c.r.Read(b)
}

// Get implements Blobs.
func (f *DirStore) Get(_ context.Context, hash string) (io.ReadCloser, error) {
	if !ValidHash(hash) {
		return nil, fmt.Errorf("%w: %q is not a hash", ErrNotFound, hash)
	}
	r, err := f.openPlaintext(hash)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: %s", ErrNotFound, hash)
	}
	if badblock.Is(err) { // callers expect corruption from Read, and repair the blob there
		return Verify(unreadableFile{err}, hash), nil
	}
	if err != nil {
		return nil, fmt.Errorf("open blob: %w", err)
	}
	return Verify(blobFile{r}, hash), nil
}

// openPlaintext opens a blob's file, and decrypts it if necessary.
func (f *DirStore) openPlaintext(hash string) (io.ReadCloser, error) {
	file, err := os.Open(f.path(hash))
	if err != nil {
		return nil, err
	}
	plain, err := f.decrypt(file)
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return plain, nil
}

// blobFile reads a blob from the disk, and reports a bad block as ErrCorrupt.
type blobFile struct{ io.ReadCloser }

func (b blobFile) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	return n, badblock.Mark(err, ErrCorrupt)
}

// unreadableFile stands in for a blob that cannot be opened because of a bad block.
type unreadableFile struct{ cause error }

func (u unreadableFile) Read([]byte) (int, error) { return 0, badblock.Mark(u.cause, ErrCorrupt) }
func (unreadableFile) Close() error               { return nil }

// Has implements Blobs. It counts as a use of the blob. See RemoveUnused.
func (f *DirStore) Has(_ context.Context, hash string) (bool, error) {
	if !ValidHash(hash) {
		return false, nil
	}
	err := f.noteUse(hash)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("look for blob: %w", err)
	}
	return true, nil
}

// Remove deletes a blob if it exists. Caches use it to discard a corrupt blob.
func (f *DirStore) Remove(hash string) error {
	f.replacing.Lock()
	defer f.replacing.Unlock()
	if err := os.Remove(f.path(hash)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove blob: %w", err)
	}
	f.digests.invalidate(hash)
	return nil
}

// Memory is a blob store in memory, for tests and simulations.
type Memory struct {
	mu    sync.Mutex
	blobs map[string][]byte
}

var _ Blobs = (*Memory)(nil)

// NewMemory returns an empty store.
func NewMemory() *Memory { return &Memory{blobs: map[string][]byte{}} }

// Put implements Blobs.
func (m *Memory) Put(ctx context.Context, r io.Reader) (string, int64, error) {
	data, err := io.ReadAll(ContextReader(ctx, r))
	if err != nil {
		return "", 0, fmt.Errorf("store blob: %w", err)
	}
	hash := Hash(data)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.blobs[hash] = data
	return hash, int64(len(data)), nil
}

// Get implements Blobs.
func (m *Memory) Get(_ context.Context, hash string) (io.ReadCloser, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	data, ok := m.blobs[hash]
	if !ok {
		return nil, fmt.Errorf("%w: %s", ErrNotFound, hash)
	}
	return Verify(io.NopCloser(bytes.NewReader(data)), hash), nil
}

// Has implements Blobs.
func (m *Memory) Has(_ context.Context, hash string) (bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, ok := m.blobs[hash]
	return ok, nil
}
