package task

import (
	"errors"
	"syscall"
)

// IsOutOfSpace reports whether a write has failed because a disk is full or a quota is used up.
func IsOutOfSpace(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
