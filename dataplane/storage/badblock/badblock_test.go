package badblock

import (
	"bytes"
	"errors"
	"io/fs"
	"syscall"
	"testing"
)

// failingDisk returns an error for every read of one block.
type failingDisk struct {
	content []byte
	block   int64
	err     error
}

func (d failingDisk) ReadAt(p []byte, offset int64) (int, error) {
	if offset/Size == d.block {
		return 0, &fs.PathError{Op: "read", Path: "file", Err: d.err}
	}
	return bytes.NewReader(d.content).ReadAt(p, offset)
}

func TestCopyBlocks_LosesOnlyTheBadBlock(t *testing.T) {
	t.Parallel()
	content := bytes.Repeat([]byte("x"), 2*Size+100)
	for block := range int64(4) { // the file has no block 3
		want := bytes.Clone(content)
		for k := block * Size; k < min((block+1)*Size, int64(len(want))); k++ {
			want[k] = 0
		}
		var got bytes.Buffer
		complete, err := copyBlocks(&got, failingDisk{content, block, syscall.EIO}, int64(len(content)))
		if err != nil || complete != (block == 3) || !bytes.Equal(got.Bytes(), want) {
			t.Errorf("block %d: got %d zeros in %d bytes, complete = %t, error %v", block, bytes.Count(got.Bytes(), []byte{0}), got.Len(), complete, err)
		}
	}
}

func TestMark_IgnoresErrorsThatSayNothingAboutTheData(t *testing.T) {
	t.Parallel()
	errCorrupt := errors.New("corrupt")
	for cause, want := range map[syscall.Errno]bool{
		syscall.EIO: true, syscall.EBADMSG: true,
		syscall.EACCES: false, syscall.EMFILE: false, syscall.ENOMEM: false, syscall.ESTALE: false, syscall.ENOENT: false,
	} {
		_, err := copyBlocks(new(bytes.Buffer), failingDisk{err: cause}, Size)
		if (err == nil) != want {
			t.Errorf("%v: copyBlocks returned %v", cause, err)
		}
		err = Mark(&fs.PathError{Op: "read", Path: "file", Err: cause}, errCorrupt)
		if errors.Is(err, errCorrupt) != want || !errors.Is(err, cause) {
			t.Errorf("%v: Mark returned %v, want corruption = %t", cause, err, want)
		}
	}
}
