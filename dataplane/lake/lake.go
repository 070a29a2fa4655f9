// Package lake stores datasets, shard sets, feature sets and artifacts in a content-addressed blob
// store.
package lake

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
)

// Errors of a blob store.
var (
	// ErrNotFound means that there is no blob with the hash.
	ErrNotFound = errors.New("blob not found")
	// ErrCorrupt means that a blob's bytes do not match its hash, that the disk cannot read them, or that the content
	// is invalid.
	ErrCorrupt = errors.New("blob corrupt")
	// ErrWrittenOff means that a blob is permanently lost. The reader should continue without it if possible.
	ErrWrittenOff = errors.New("blob written off")
)

// Blobs is a content-addressed store. Blobs never change. A hash is the SHA-256 of the bytes, in
// lower-case hex. Its methods may be called from many goroutines.
type Blobs interface {
	// Put stores the bytes of r, which is read to its end. The blob is durable when Put returns.
	Put(ctx context.Context, r io.Reader) (hash string, size int64, err error)
	// Get opens a blob for reading, or returns ErrNotFound. The reader verifies the hash: on a mismatch, the final read
	// returns ErrCorrupt instead of io.EOF. The caller closes the reader.
	Get(ctx context.Context, hash string) (io.ReadCloser, error)
	// Has reports whether the blob exists.
	Has(ctx context.Context, hash string) (bool, error)
}

// Read reads a whole blob and checks its hash.
func Read(ctx context.Context, b Blobs, hash string) ([]byte, error) {
	return readSized(ctx, b, hash, 0)
}

// maxPrealloc caps the allocation for a size that comes from a manifest, which may be corrupt.
const maxPrealloc = 256 << 20

// readSized is like Read, but preallocates the blob's expected size to avoid copies.
func readSized(ctx context.Context, b Blobs, hash string, size int64) (data []byte, err error) {
	rc, err := b.Get(ctx, hash)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, rc.Close()) }()
	if size <= 0 {
		data, err = io.ReadAll(rc)
	} else {
		all := bytes.NewBuffer(make([]byte, 0, min(size, maxPrealloc)+bytes.MinRead))
		_, err = all.ReadFrom(rc)
		data = all.Bytes()
	}
	if err != nil {
		return nil, fmt.Errorf("read blob %s: %w", hash, err)
	}
	if isVerified(rc, hash) {
		return data, nil
	}
	if got := Hash(data); got != hash {
		return nil, fmt.Errorf("%w: the content of %s hashes to %s", ErrCorrupt, hash, got)
	}
	return data, nil
}

// Write stores data as a blob.
func Write(ctx context.Context, b Blobs, data []byte) (hash string, err error) {
	hash, _, err = b.Put(ctx, bytes.NewReader(data))
	return hash, err
}

// Hash returns the hash by which data is stored.
func Hash(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// ValidHash reports whether hash is a SHA-256 hash in lower-case hex.
func ValidHash(hash string) bool {
	if len(hash) != 2*sha256.Size {
		return false
	}
	for _, c := range hash {
		if (c < '0' || c > '9') && (c < 'a' || c > 'f') {
			return false
		}
	}
	return true
}

// Verify wraps rc in a reader that checks the content's hash, as described for Blobs.Get.
func Verify(rc io.ReadCloser, hash string) io.ReadCloser {
	if isVerified(rc, hash) {
		return rc
	}
	return &verified{rc, sha256.New(), hash}
}

// Unverified removes the hash check that Verify added. Use it to forward a blob to a receiver that checks the hash
// itself. It must be called before the first read.
func Unverified(rc io.ReadCloser) io.ReadCloser {
	if v, ok := rc.(*verified); ok {
		return v.ReadCloser
	}
	return rc
}

// isVerified reports whether r already checks its content against hash. Callers then skip their own check, because
// hashing takes as long as parsing.
func isVerified(r io.Reader, hash string) bool {
	v, ok := r.(interface{ Verifies(hash string) bool })
	return ok && v.Verifies(hash)
}

// verified is the reader that Verify returns.
type verified struct {
	io.ReadCloser
	sum  hash.Hash
	want string
}

// Verifies reports whether the reader checks its content against the given hash.
func (v *verified) Verifies(hash string) bool { return hash == v.want }

func (v *verified) Read(p []byte) (int, error) {
	n, err := v.ReadCloser.Read(p)
	v.sum.Write(p[:n])
	if errors.Is(err, io.EOF) {
		if got := hex.EncodeToString(v.sum.Sum(nil)); got != v.want {
			return n, fmt.Errorf("%w: the content of %s hashes to %s", ErrCorrupt, v.want, got)
		}
	}
	return n, err
}

// writeJSON stores a manifest as JSON. Its fields have a fixed order, so equal manifests have equal
// hashes.
func writeJSON(ctx context.Context, b Blobs, v any) (hash string, err error) {
	text, err := json.Marshal(v)
	if err != nil {
		return "", fmt.Errorf("encode manifest: %w", err)
	}
	return Write(ctx, b, text)
}

// readJSON reads a manifest and checks its version. what names the kind of manifest in errors.
func readJSON[T any](ctx context.Context, b Blobs, what, hash string, version func(*T) int) (*T, error) {
	text, err := Read(ctx, b, hash)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", what, hash, err)
	}
	v, err := decodeJSON(text, version)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", what, hash, err)
	}
	return v, nil
}

// manifestVersion is the version of all manifests in this package.
const manifestVersion = 1

func decodeJSON[T any](text []byte, version func(*T) int) (*T, error) {
	v := new(T)
	if err := json.Unmarshal(text, v); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	if got := version(v); got != manifestVersion {
		return nil, fmt.Errorf("%w: the manifest has version %d, but this binary reads version %d", ErrCorrupt, got, manifestVersion)
	}
	return v, nil
}
