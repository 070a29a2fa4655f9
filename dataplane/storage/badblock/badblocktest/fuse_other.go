//go:build !linux

package badblocktest

import "testing"

func mountFile(t *testing.T, _ string, _ []byte, _ int) {
	t.Helper()
	t.Skip("a bad block needs FUSE on Linux")
}
