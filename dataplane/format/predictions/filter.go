package predictions

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow/ipc"
)

// errStopped stops Read when Write no longer accepts answers.
var errStopped = errors.New("reading was stopped early")

// Filter reports whether the answers of a student are omitted. Its argument is a masked ID. A nil Filter omits nothing.
type Filter func(student string) bool

// read is like Read, but skips the omitted answers.
func (omits Filter) read(r io.Reader, visit func([]Answer) error) error {
	if omits == nil {
		return Read(r, visit)
	}
	student := "" // a student's answers are consecutive, so only the last result is cached
	isOmitted := false
	return Read(r, func(answers []Answer) error {
		answers = slices.DeleteFunc(answers, func(a Answer) bool {
			if a.Student != student {
				student = strings.Clone(a.Student)
				isOmitted = omits(student)
			}
			return isOmitted
		})
		if len(answers) == 0 {
			return nil
		}
		return visit(answers)
	})
}

// Copy copies one stored file without the omitted answers. It drops the ID column unless keepIDs is set.
func (omits Filter) Copy(w io.Writer, r io.Reader, keepIDs bool) error {
	var head bytes.Buffer
	stream, err := ipc.NewReader(io.TeeReader(r, &head))
	r = io.MultiReader(&head, r)
	hasIDs := err == nil && stream.Schema().Equal(storedSchema(true))
	if omits == nil && (keepIDs || !hasIDs) {
		_, err := io.Copy(w, r) // copy even a corrupt file; the client will report it
		return err
	}
	// A read error must not be followed by the end-of-stream marker, which would make the copy look complete.
	out := &failingWriter{w: w}
	kept := func(yield func(Answer) bool) {
		out.err = omits.read(r, func(answers []Answer) error {
			for _, a := range answers {
				if !yield(a) {
					return errStopped
				}
			}
			return nil
		})
	}
	return Piece{Count: 1, HasIDs: hasIDs && keepIDs}.Write(out, kept)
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
