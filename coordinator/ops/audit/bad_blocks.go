package audit

import (
	"io"
	"os"

	"cohort/dataplane/storage/badblock"
	"cohort/dataplane/storage/durable"
)

// unreadableSuffix is the suffix under which a file with bad blocks is kept, in case they become readable again.
const unreadableSuffix = ".unreadable"

// replaceUnreadable replaces a file with a copy that has zeros in place of its bad blocks, so that the trail can continue.
func replaceUnreadable(path string) error {
	if err := os.Link(path, path+unreadableSuffix); err != nil && !os.IsExist(err) {
		return err
	}
	return durable.Replace(durable.OS{}, path, func(w io.Writer) error {
		_, err := badblock.CopyFile(w, path)
		return err
	})
}
