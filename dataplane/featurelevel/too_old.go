package featurelevel

import (
	"errors"
	"fmt"
)

// ErrTooOld means that a file or a cluster needs a later release. Callers must not report it as corruption.
var ErrTooOld = errors.New("this cohort binary is too old")

// CheckVersion returns an error that wraps ErrTooOld if a version is above the newest version that this binary supports.
// name says which version it is, such as "the snapshot's feature level". A reader calls it before it validates the content.
func CheckVersion(name string, version, newest int) error {
	if version <= newest {
		return nil
	}
	return fmt.Errorf("%w: %s is %d, but the binary supports at most %d; install a newer release", ErrTooOld, name, version, newest)
}
