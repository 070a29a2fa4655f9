package atrest

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/minio/sio"
)

// dareConfig configures the format of a file's content after the header. The format is DARE 2.0, with packages of 64
// KiB that are each encrypted with AES-256-GCM. DARE cannot distinguish empty content from truncated content, so a zero
// byte is prepended to the plaintext.

func dareConfig(derived []byte) sio.Config {
	return sio.Config{MinVersion: sio.Version20, CipherSuites: []byte{sio.AES_GCM}, Key: derived}
}

// NewWriter returns a writer that encrypts its input to w. The caller must close it, which does not close w.
func (k Keys) NewWriter(w io.Writer) (io.WriteCloser, error) {
	if len(k) == 0 {
		return plainWriter{w}, nil
	}
	header := k[0].newHeader()
	derived, err := k[0].derive(header, forFile)
	if err != nil {
		return nil, fmt.Errorf("encrypt: %w", err)
	}
	if _, err := w.Write(header); err != nil {
		return nil, err
	}
	e, err := sio.EncryptWriter(struct{ io.Writer }{w}, dareConfig(derived)) // the struct hides Close
	if err != nil {
		return nil, fmt.Errorf("encrypt: %w", err)
	}
	_, err = e.Write([]byte{0})
	return e, err
}

// EncryptReader returns a reader that yields the encrypted form of r's content.
func (k Keys) EncryptReader(r io.Reader) (io.Reader, error) {
	if len(k) == 0 {
		return r, nil
	}
	header := k[0].newHeader()
	derived, err := k[0].derive(header, forFile)
	if err != nil {
		return nil, fmt.Errorf("encrypt: %w", err)
	}
	encrypted, err := sio.EncryptReader(io.MultiReader(bytes.NewReader([]byte{0}), r), dareConfig(derived))
	if err != nil {
		return nil, fmt.Errorf("encrypt: %w", err)
	}
	return io.MultiReader(bytes.NewReader(header), encrypted), nil
}

type plainWriter struct{ io.Writer }

func (plainWriter) Close() error { return nil }

// NewReader returns a reader that decrypts the output of NewWriter from r. Unencrypted data is passed through. Errors
// wrap ErrUnknownKey or ErrCorrupt, or come from r.
func (k Keys) NewReader(r io.Reader) (io.Reader, error) {
	b := bufio.NewReaderSize(r, headerSize)
	header, err := b.Peek(headerSize)
	if !IsEncrypted(header) {
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		return b, nil
	}
	if errors.Is(err, io.EOF) {
		return nil, ErrCorrupt
	}
	if err != nil {
		return nil, err
	}
	found, err := k.find(keyID(header[len(magic):idEnd]))
	if err != nil {
		return nil, err
	}
	derived, err := found.derive(header, forFile)
	if err != nil {
		return nil, fmt.Errorf("decrypt: %w", err)
	}
	_, _ = b.Discard(headerSize) // cannot fail, because the header is buffered
	decrypted, err := sio.DecryptReader(b, dareConfig(derived))
	if err != nil {
		return nil, fmt.Errorf("decrypt: %w", err)
	}
	plain := &corruptionReader{decrypted}
	_, err = io.ReadFull(plain, make([]byte, 1))
	return plain, err
}

// corruptionReader wraps DARE errors in ErrCorrupt.
type corruptionReader struct{ io.Reader }

func (r *corruptionReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if _, corrupt := errors.AsType[sio.Error](err); corrupt {
		err = fmt.Errorf("%w (%w)", ErrCorrupt, err)
	}
	return n, err
}

// PlainSize returns the plaintext size of an encrypted file that is size bytes long.
func PlainSize(size int64) (int64, error) {
	n, err := sio.DecryptedSize(uint64(max(0, size-int64(headerSize))))
	if err != nil || n == 0 {
		return 0, fmt.Errorf("%w: %d bytes is not a valid size for an encrypted file", ErrCorrupt, size)
	}
	return int64(n) - 1, nil
}
