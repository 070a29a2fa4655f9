package atrest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"cohort/dataplane/storage/durable"
)

// WriteFile replaces a file durably by data, encrypted. Only its owner may read it. After a crash
// the file is either complete or as it was before.
func (k Keys) WriteFile(path string, data []byte) error {
	return k.replaceFile(path, bytes.NewReader(data))
}

func (k Keys) replaceFile(path string, from io.Reader) error {
	return durable.Replace(durable.OS{}, path, func(to io.Writer) error {
		w, err := k.NewWriter(to)
		if err != nil {
			return err
		}
		_, err = io.Copy(w, from)
		return errors.Join(err, w.Close())
	})
}

// ReadFile returns the content of a file, encrypted or not.
func (k Keys) ReadFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // read only
	r, err := k.NewReader(f)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	data, err := io.ReadAll(r)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	return data, nil
}

// EncryptFile replaces a file by its encrypted form, unless it is encrypted or missing. Nobody may
// write to the file meanwhile.
func (k Keys) EncryptFile(path string) error {
	if len(k) == 0 {
		return nil
	}
	f, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // read only
	encrypted, err := StartsEncrypted(f)
	if err != nil || encrypted {
		return err
	}
	return k.replaceFile(path, f)
}

// StartsEncrypted reports whether a file is encrypted. The file's offset stays as it is.
func StartsEncrypted(f io.ReaderAt) (bool, error) {
	start := make([]byte, len(magic))
	n, err := f.ReadAt(start, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return false, err
	}
	return IsEncrypted(start[:n]), nil
}
