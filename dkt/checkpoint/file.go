package checkpoint

import (
	"errors"
	"fmt"
	"io"

	"cohort/kernels"
)

// bufferSize is the number of bytes of a file that are buffered at a time. It is a multiple of 8.
const bufferSize = 64 << 10

// File is an encoded checkpoint. Its bytes are produced on demand, so a large model is not copied in memory. The model
// must not change until the file has been read.
type File struct {
	head    []byte // start of the file: the header's length, then the JSON header
	tensors []tensor
	size    int64  // total size in bytes
	at      int64  // offset of the next Read
	begin   int64  // offset of piece in the file
	piece   []byte // the buffered part of the file
}

var _ io.ReadSeeker = (*File)(nil)

// newFile returns a File that holds the tensors. It adds the hash of their data to meta.
func newFile(tensors []tensor, meta map[string]string) (*File, error) {
	head, err := headerOf(tensors, meta)
	if err != nil {
		return nil, err
	}
	f := &File{head: head, tensors: tensors, size: int64(len(head))}
	for _, t := range tensors {
		f.size += 4 * int64(len(t.data))
	}
	return f, nil
}

// Read implements io.Reader.
func (f *File) Read(p []byte) (n int, err error) {
	if len(p) == 0 {
		return 0, nil
	}
	if f.at >= f.size {
		return 0, io.EOF
	}
	if f.at < f.begin || f.at >= f.begin+int64(len(f.piece)) {
		f.fill()
	}
	n = copy(p, f.piece[f.at-f.begin:])
	f.at += int64(n)
	return n, nil
}

// fill sets piece to a part of the file that contains the byte at f.at: the header, or as much of
// one tensor as fits.
func (f *File) fill() {
	begin := int64(len(f.head))
	if f.at < begin {
		f.begin = 0
		f.piece = append(f.piece[:0], f.head...)
		return
	}
	for _, t := range f.tensors {
		end := begin + 4*int64(len(t.data))
		if f.at >= end {
			begin = end
			continue
		}
		skip := (f.at - begin) / 4
		f.begin = begin + 4*skip
		f.piece = kernels.AppendFloats(f.piece[:0], t.data[skip:min(int64(len(t.data)), skip+bufferSize/4)])
		return
	}
}

// Seek implements io.Seeker.
func (f *File) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += f.at
	case io.SeekEnd:
		offset += f.size
	case io.SeekStart:
	default:
		return 0, fmt.Errorf("seek checkpoint: invalid whence %d", whence)
	}
	if offset < 0 {
		return 0, errors.New("seek checkpoint: the offset is negative")
	}
	f.at = offset
	return offset, nil
}
