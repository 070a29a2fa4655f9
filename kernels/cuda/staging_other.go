//go:build !linux

package cuda

import (
	"errors"
	"os"
)

func newMemoryFile(int64) (*os.File, error) { return nil, errors.ErrUnsupported }

func mapFile(*os.File, int) ([]byte, error) { return nil, errors.ErrUnsupported }

func unmapFile([]byte) {}
