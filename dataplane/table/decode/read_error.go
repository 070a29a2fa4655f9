package decode

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// A corrupt file is an input error, which is not retried. A failed read from a disk or a network is retried. A decoder's
// error does not tell the two apart, because decoders rewrite or drop the errors of their input. Failed reads are
// therefore recorded below the decoders, and replace whatever the decoders return.

// readFailure holds the first error of the reads from a file. It is safe for concurrent use.
type readFailure struct{ first atomic.Pointer[error] }

// record stores the result of a read if the read failed.
func (f *readFailure) record(err error) {
	if err != nil && err != io.EOF { //nolint:errorlint // a wrapped EOF is a failure, such as a closed connection
		f.first.CompareAndSwap(nil, new(err))
	}
}

// get returns the recorded error, or nil.
func (f *readFailure) get() error {
	if err := f.first.Load(); err != nil {
		return storageError{*err}
	}
	return nil
}

// storageError is the error of a failed read.
type storageError struct{ error }

func (e storageError) Unwrap() error { return e.error }

// watchedReader records the failure of a stream.
type watchedReader struct {
	io.Reader
	failure readFailure
}

func (r *watchedReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	r.failure.record(err)
	return n, err
}

// readDecompressed calls read with the decompressed content of the open file, and returns an error for the user.
func (f *File) readDecompressed(ctx context.Context, open io.Reader, read func(*bufio.Reader) error) error {
	stored := &watchedReader{Reader: lake.ContextReader(ctx, open)}
	in, err := decompressInput(bufio.NewReaderSize(stored, readAhead))
	if err == nil {
		err = read(in)
	}
	if failure := stored.failure.get(); failure != nil && !errors.Is(err, ErrEnough) {
		err = failure
	}
	return f.nameError(f.decoderError(err))
}

// decoderError converts an error about corrupt or truncated content into an input error. It returns other errors unchanged.
func (f *File) decoderError(err error) error {
	switch _, isStorage := errors.AsType[storageError](err); {
	case isStorage:
		return err
	case errors.Is(err, io.ErrUnexpectedEOF):
		return f.fault("the file ends too early: it is truncated")
	case errors.Is(err, errCorruptCompression):
		return f.fault("%v", err)
	}
	return err
}

// namedError is an error that already names its file.
type namedError struct{ error }

func (e namedError) Unwrap() error { return e.error }

// nameError adds the file's name to an error that needs it.
func (f *File) nameError(err error) error {
	if outage, ok := errors.AsType[*dataplane.Outage](err); ok {
		return outage
	}
	_, isInput := errors.AsType[*dataplane.InputError](err)
	_, isNamed := errors.AsType[namedError](err)
	isCancelled := errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
	if err == nil || errors.Is(err, ErrEnough) || errors.Is(err, errNotLog) || isInput || isNamed || isCancelled {
		return err
	}
	return namedError{fmt.Errorf("read %s: %w", f.Name, err)}
}
