package atrest

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/minio/sio"
)

// Temp is an encrypted temporary file that supports concurrent random-access reads. The key exists only in this
// process's memory.
type Temp struct {
	file  *os.File
	plain io.ReaderAt
	size  int64

	mu    sync.Mutex // guards the fields below
	chunk []byte     // the most recently decrypted chunk, which begins at offset start
	start int64
}

// chunkSize is the number of bytes that are decrypted at once.
const chunkSize = 1 << 18

// CopyToTemp copies r to a temporary file in dir, or in the system's temporary directory if dir is empty. The file is
// unlinked, so it disappears when it is closed or the process exits.
func CopyToTemp(dir string, r io.Reader) (*Temp, error) {
	file, err := createUnnamed(dir)
	if err != nil {
		return nil, err
	}
	t := &Temp{file: file}
	if err := t.fill(r); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return t, nil
}

// createUnnamed returns an open, empty file that has been unlinked.
func createUnnamed(dir string) (*os.File, error) {
	file, err := os.CreateTemp(dir, "cohort-")
	if err != nil {
		return nil, err
	}
	_ = os.Remove(file.Name()) // the file stays usable; if it cannot be unlinked, it is left behind
	return file, nil
}

func (t *Temp) fill(r io.Reader) error {
	secret := make([]byte, keyBytes)
	_, _ = rand.Read(secret) // never fails
	w, err := sio.EncryptWriter(struct{ io.Writer }{t.file}, dareConfig(secret))
	if err != nil {
		return fmt.Errorf("encrypt temporary file: %w", err)
	}
	n, err := io.Copy(w, r)
	if err := errors.Join(err, w.Close()); err != nil {
		return err
	}
	t.size = n
	t.plain, err = sio.DecryptReaderAt(t.file, dareConfig(secret))
	return err
}

// Size returns the size of the plaintext in bytes.
func (t *Temp) Size() int64 { return t.size }

// ReadAt implements io.ReaderAt.
func (t *Temp) ReadAt(p []byte, offset int64) (n int, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for n < len(p) {
		at := offset + int64(n)
		if at < 0 {
			return n, errors.New("read temporary file: offset is negative")
		}
		if at >= t.size {
			return n, io.EOF
		}
		if at < t.start || at >= t.start+int64(len(t.chunk)) {
			if err := t.load(at / chunkSize * chunkSize); err != nil {
				return n, err
			}
		}
		n += copy(p[n:], t.chunk[at-t.start:])
	}
	return n, nil
}

// load decrypts the chunk that begins at start. The caller holds mu.
func (t *Temp) load(start int64) error {
	if t.chunk == nil {
		t.chunk = make([]byte, chunkSize)
	}
	t.start = start
	t.chunk = t.chunk[:min(chunkSize, t.size-start)]
	if _, err := t.plain.ReadAt(t.chunk, start); err != nil && !errors.Is(err, io.EOF) {
		t.chunk = t.chunk[:0]
		return fmt.Errorf("read temporary file: %w", err)
	}
	return nil
}

// Reader returns a reader of the whole content.
func (t *Temp) Reader() *io.SectionReader { return io.NewSectionReader(t, 0, t.size) }

// Close removes the file.
func (t *Temp) Close() error { return t.file.Close() }
