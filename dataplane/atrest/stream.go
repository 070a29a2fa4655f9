package atrest

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/minio/sio"
)

// The content of a file follows its header in the DARE format 2.0: packages of 64 KiB, each encrypted
// by AES-256-GCM. The format can't tell an empty content from one that was cut off, so that a zero
// byte comes first.

func dareConfig(derived []byte) sio.Config {
	return sio.Config{MinVersion: sio.Version20, CipherSuites: []byte{sio.AES_256_GCM}, Key: derived}
}

// NewWriter returns a writer that encrypts what it writes to w. The caller must close it, which
// leaves w open.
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

// EncryptReader returns a reader of the encrypted form of what r has.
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

// NewReader returns a reader of what NewWriter has encrypted in r. What is not encrypted is read
// as it is. Its errors wrap ErrUnknownKey or ErrDamaged, or are r's.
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
		return nil, ErrDamaged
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
	_, _ = b.Discard(headerSize) // it is in the buffer
	decrypted, err := sio.DecryptReader(b, dareConfig(derived))
	if err != nil {
		return nil, fmt.Errorf("decrypt: %w", err)
	}
	plain := &damageReader{decrypted}
	_, err = io.ReadFull(plain, make([]byte, 1))
	return plain, err
}

// damageReader turns the errors of the format into ErrDamaged.
type damageReader struct{ io.Reader }

func (r *damageReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if _, damaged := errors.AsType[sio.Error](err); damaged {
		err = fmt.Errorf("%w (%w)", ErrDamaged, err)
	}
	return n, err
}

// PlainSize returns the size of the content of an encrypted file of the given size.
func PlainSize(size int64) (int64, error) {
	n, err := sio.DecryptedSize(uint64(max(0, size-int64(headerSize))))
	if err != nil || n == 0 {
		return 0, fmt.Errorf("%w: %d bytes is not a valid size for an encrypted file", ErrDamaged, size)
	}
	return int64(n) - 1, nil
}
