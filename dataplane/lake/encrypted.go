package lake

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"cohort/dataplane/atrest"
	"cohort/dataplane/support/sleep"
)

// WithKeys sets the keys that encrypt new files, and returns f. It must be called before the store is used. Blobs are
// still named by the hash of their plaintext. Unencrypted files remain readable, and EncryptAll encrypts them.
func (f *DirStore) WithKeys(keys *atrest.Keyring) *DirStore {
	f.keys = keys
	return f
}

// encrypt copies r to a file in encrypted form, and returns the size of the plaintext.
func (f *DirStore) encrypt(to io.Writer, r io.Reader) (size int64, err error) {
	w, err := f.keys.Keys().NewWriter(to)
	if err != nil {
		return 0, err
	}
	size, err = io.Copy(w, r)
	return size, errors.Join(err, w.Close())
}

// decrypt returns a reader of a file's plaintext. If the start of the file cannot be decrypted, decrypt returns the raw
// file, because it may be an unencrypted blob that only looks encrypted. If the file is in fact corrupt, the caller's
// hash check detects it.
func (f *DirStore) decrypt(file *os.File) (io.ReadCloser, error) {
	if f.keys == nil {
		return file, nil
	}
	r, err := f.keys.Keys().NewReader(file)
	if errors.Is(err, atrest.ErrCorrupt) || errors.Is(err, atrest.ErrUnknownKey) {
		_, err = file.Seek(0, io.SeekStart)
		return file, err
	}
	return &decryptedFile{r, file}, err
}

// decryptedFile reads the plaintext of an encrypted file, and reports corrupt data as ErrCorrupt.
type decryptedFile struct {
	io.Reader
	io.Closer
}

func (d *decryptedFile) Read(p []byte) (int, error) {
	n, err := d.Reader.Read(p)
	if errors.Is(err, atrest.ErrCorrupt) {
		err = fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return n, err
}

// encryptPage is the number of blobs that EncryptAll lists at a time.
const encryptPage = 1000

// EncryptAll encrypts all unencrypted blobs, and returns how many it encrypted. The store can be used meanwhile, and
// EncryptAll sleeps half of the time to limit its load. If a blob cannot be encrypted, it continues with the others and
// returns the first error.
func (f *DirStore) EncryptAll(ctx context.Context) (count int, err error) {
	if f.keys == nil {
		return 0, nil
	}
	for after := ""; ; {
		page, listErr := f.List(after, encryptPage)
		if listErr != nil || len(page) == 0 {
			return count, errors.Join(err, listErr)
		}
		for _, hash := range page {
			if ctx.Err() != nil {
				return count, ctx.Err()
			}
			start := time.Now()
			done, fault := f.encryptBlob(ctx, hash)
			if done {
				count++
				sleep.For(ctx, time.Since(start))
			}
			if fault != nil && err == nil { // keep only the first error, since the others are probably similar
				err = fmt.Errorf("encrypt blob %s: %w", hash, fault)
			}
		}
		after = page[len(page)-1]
	}
}

// encryptBlob encrypts a blob's file if necessary, and reports whether it did. It does not verify the hash, so a
// corrupt blob is detected only when it is next read.
func (f *DirStore) encryptBlob(ctx context.Context, hash string) (done bool, err error) {
	file, err := os.Open(f.path(hash))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer file.Close() //nolint:errcheck // read only
	if encrypted, err := atrest.StartsEncrypted(file); encrypted || err != nil {
		return false, err
	}
	_, err = f.write(ContextReader(ctx, file), func(temp string) error {
		f.replacing.Lock()
		defer f.replacing.Unlock()
		if _, err := os.Stat(f.path(hash)); err != nil { // the blob was removed in the meantime
			return errors.Join(ignoreMissing(err), os.Remove(temp))
		}
		done = true
		return f.publish(temp, hash)
	})
	return done && err == nil, err
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
