package supervise

import (
	"crypto/sha256"
	"fmt"
	"os"
)

// LinkShortPath returns a short path to a command's directory, because the path of a Unix socket has at most 107 bytes. The
// result is a new symbolic link, or dir itself if the link cannot be created. The caller must call UnlinkShortPath.
func LinkShortPath(dir string) string {
	link := shortPathOf(dir)
	if err := os.Symlink(dir, link); err != nil {
		return dir
	}
	return link
}

// UnlinkShortPath removes the link that LinkShortPath has created for dir, in this process or an earlier one.
func UnlinkShortPath(dir string) {
	link := shortPathOf(dir)
	if target, err := os.Readlink(link); err == nil && target == dir {
		_ = os.Remove(link) // a leftover link has no data
	}
}

// shortPathOf ignores the worker's TMPDIR, which may be long too.
func shortPathOf(dir string) string {
	sum := sha256.Sum256([]byte(dir))
	return fmt.Sprintf("/tmp/cohort-%x", sum[:6])
}
