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

// keyEncrypted is set in the stable store when no entry of the file has ever been written plain.
const keyEncrypted = "encrypted"

// encryptLog replaces a log that was written without keys by an encrypted one. It writes a new file,
// since bbolt keeps old values in its free pages. After a crash the log is as it was before.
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
	return durable.SyncFolder(filepath.Dir(path))
}
