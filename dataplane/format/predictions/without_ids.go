package predictions

import (
	"bytes"
	"errors"
	"io"

	"github.com/apache/arrow/go/v17/arrow/ipc"
)

// errStopped stops Read when Write no longer accepts answers.
var errStopped = errors.New("reading was stopped early")

// CopyWithoutIDs copies one stored file in the format of Write, for clients that reject the ID column. A file without
// that column is copied unchanged.
func CopyWithoutIDs(w io.Writer, r io.Reader) error {
	var head bytes.Buffer
	stream, err := ipc.NewReader(io.TeeReader(r, &head))
	r = io.MultiReader(&head, r)
	if err != nil || !stream.Schema().Equal(storedSchema(true)) {
		_, err := io.Copy(w, r) // copy even a corrupt file; the client will report it
		return err
	}
	// A read error must not be followed by the end-of-stream marker, which would make the copy look complete.
	out := &failingWriter{w: w}
	return Write(out, func(yield func(Answer) bool) {
		out.err = Read(r, func(answers []Answer) error {
			for _, a := range answers {
				if !yield(a) {
					return errStopped
				}
			}
			return nil
		})
	})
}

// failingWriter writes to w until err is set.
type failingWriter struct {
	w   io.Writer
	err error
}

func (f *failingWriter) Write(p []byte) (int, error) {
	if f.err != nil {
		return 0, f.err
	}
	return f.w.Write(p)
}
