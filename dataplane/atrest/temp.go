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

// Temp is a temporary file that can be read at any place, from several goroutines. It is encrypted
// with a key that only this process knows.
type Temp struct {
	file  *os.File
	plain io.ReaderAt
	size  int64

	mu    sync.Mutex // guards below
	chunk []byte     // the content from start on, as last read
	start int64
}

// chunkSize is how much of a file is decrypted at once.
const chunkSize = 1 << 18

// CopyToTemp copies all that r has to a temporary file in the folder dir, or in that of the system if dir
// is empty. The file has no name, so it is gone when it is closed, or the process has ended.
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

// createUnnamed returns an open, empty file that has no name.
func createUnnamed(dir string) (*os.File, error) {
	file, err := os.CreateTemp(dir, "cohort-")
	if err != nil {
		return nil, err
	}
	_ = os.Remove(file.Name()) // the open file stays; where that is impossible, it is left behind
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

// Size returns the number of bytes of the content.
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
	t.start, t.chunk = start, t.chunk[:min(chunkSize, t.size-start)]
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
