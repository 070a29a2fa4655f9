package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
)

// Encrypted files keep their usual names but are stored in one directory per key. A save with a new key therefore
// stores every file again, and a key's directory can be removed when the key is retired.

// encryptedPrefix is the prefix of the names of all encrypted files.
const encryptedPrefix = "key-"

func dirOf(keyID string) string { return encryptedPrefix + keyID + "/" }

// encryptingWriter encrypts the files that it stores with the first of its keys.
type encryptingWriter struct {
	Writer
	keys atrest.Keys
}

// encryptFiles wraps a Writer so that it encrypts files. If keys is empty, it returns the Writer unchanged.
func encryptFiles(to Writer, keys atrest.Keys) Writer {
	if len(keys) == 0 {
		return to
	}
	return &encryptingWriter{to, keys}
}

func (w *encryptingWriter) Put(ctx context.Context, name string, r io.Reader) error {
	encrypted, err := w.keys.EncryptReader(r)
	if err != nil {
		return err
	}
	return w.Writer.Put(ctx, dirOf(w.keys.IDs()[0])+name, encrypted)
}

func (w *encryptingWriter) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	return openEncrypted(ctx, w.Writer, w.keys, dirOf(w.keys.IDs()[0])+name)
}

func (w *encryptingWriter) List(ctx context.Context, prefix string, visit func(name string, size int64)) error {
	return listEncrypted(ctx, w.Writer, dirOf(w.keys.IDs()[0]), prefix, visit)
}

// listEncrypted visits the files in a key's directory. It reports their relative names and plaintext sizes.
func listEncrypted(ctx context.Context, from Reader, dir, prefix string, visit func(name string, size int64)) error {
	return from.List(ctx, dir+prefix, func(name string, size int64) {
		if plain, err := atrest.PlainSize(size); err == nil { // a file with an invalid size is corrupt and is skipped
			visit(name[len(dir):], plain)
		}
	})
}

// decryptingReader reads unencrypted files and files encrypted with any of its keys.
type decryptingReader struct {
	Location
	keys atrest.Keys
}

func (p *decryptingReader) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	for _, id := range p.keys.IDs() {
		file, err := openEncrypted(ctx, p.Location, p.keys, dirOf(id)+name)
		if !errors.Is(err, fs.ErrNotExist) {
			return file, err
		}
	}
	return p.Location.Open(ctx, name)
}

func openEncrypted(ctx context.Context, from Reader, keys atrest.Keys, name string) (io.ReadCloser, error) {
	file, err := from.Open(ctx, name)
	if err != nil {
		return nil, err
	}
	plain, err := keys.NewReader(file)
	if err != nil {
		return nil, errors.Join(alteredError(name, err), file.Close())
	}
	return &decryptedFile{plain, file, name}, nil
}

// decryptedFile is the content of an encrypted file.
type decryptedFile struct {
	io.Reader
	io.Closer
	name string
}

func (f *decryptedFile) Read(p []byte) (int, error) {
	n, err := f.Reader.Read(p)
	return n, alteredError(f.name, err)
}

// alteredError wraps ErrCorrupt around err if err indicates that the file was altered.
func alteredError(name string, err error) error {
	if errors.Is(err, atrest.ErrCorrupt) || errors.Is(err, atrest.ErrUnknownKey) {
		return fmt.Errorf("%w: %s was altered: %w", ErrCorrupt, name, err)
	}
	return err
}

func (p *decryptingReader) List(ctx context.Context, prefix string, visit func(name string, size int64)) error {
	for _, id := range p.keys.IDs() {
		if err := listEncrypted(ctx, p.Location, dirOf(id), prefix, visit); err != nil {
			return err
		}
	}
	return p.Location.List(ctx, prefix, visit)
}

// checkKeys is called when no readable snapshot was found. It returns an error if the location has encrypted files.
func checkKeys(ctx context.Context, from Reader) error {
	encrypted := false
	err := from.List(ctx, encryptedPrefix, func(string, int64) { encrypted = true })
	if err != nil || !encrypted {
		return err
	}
	return &wire.Error{
		Code:    wire.CodeNotFound,
		Message: "there is no snapshot that can be read: the location has encrypted snapshots, but their key is missing or wrong",
	}
}
