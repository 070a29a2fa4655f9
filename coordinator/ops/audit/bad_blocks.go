package audit

import (
	"io"
	"os"

	"cohort/dataplane/storage/badblock"
	"cohort/dataplane/storage/durable"
)

// unreadableSuffix is the suffix under which a file with bad blocks is kept, in case they become readable again.
const unreadableSuffix = ".unreadable"

// findLastReadableLine is like findLastLine. If it meets a bad block, it first replaces the file with a copy that has
// zeros there. The trail can then continue, and its verification reports the corruption.
func findLastReadableLine(path string) (last *lastLine, end int64, err error) {
	last, end, err = findLastLine(path)
	if !badblock.Is(err) {
		return last, end, err
	}
	if err := os.Link(path, path+unreadableSuffix); err != nil && !os.IsExist(err) {
		return nil, 0, err
	}
	err = durable.Replace(durable.OS{}, path, func(w io.Writer) error {
		_, err := badblock.CopyFile(w, path)
		return err
	})
	if err != nil {
		return nil, 0, err
	}
	return findLastLine(path)
}
