package consensus

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"cohort/dataplane/atrest"
	"cohort/dataplane/storage/durable"
)

// keyEncrypted is set in the stable store if the file has never held an unencrypted entry.
const keyEncrypted = "encrypted"

// encryptLog replaces an unencrypted log with an encrypted copy. It writes a new file, because bbolt keeps old values
// in its free pages. A crash before the final rename leaves the old log unchanged.
func encryptLog(path string, keys *atrest.Keyring) error {
	if _, err := os.Stat(path); keys == nil || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	old, err := openStore(path, nil)
	if err != nil {
		return err
	}
	if _, err := old.Get([]byte(keyEncrypted)); err == nil {
		return old.Close()
	}
	next, err := old.copyTo(path+newSuffix, keys, func(index, text []byte) ([]byte, error) { return keys.Keys().Seal(text, index) })
	if err == nil {
		err = next.Close()
	}
	if err := errors.Join(err, old.Close()); err != nil {
		return fmt.Errorf("encrypt %s: %w", path, err)
	}
	if err := os.Rename(path+newSuffix, path); err != nil {
		return fmt.Errorf("encrypt %s: %w", path, err)
	}
	return durable.SyncDir(filepath.Dir(path))
}
