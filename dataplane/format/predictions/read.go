package predictions

import (
	"bufio"
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/ipc"
)

// Read calls visit with the answers of all streams in r, a record batch at a time. visit must not keep the slice.
func Read(r io.Reader, visit func([]Answer) error) error {
	in := bufio.NewReader(r)
	var answers []Answer
	for {
		if _, err := in.Peek(1); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("read predictions: %w", err)
		}
		stream, err := ipc.NewReader(noEOFReader{in})
		if err != nil {
			return fmt.Errorf("%w: %w", ErrFormat, err)
		}
		if !stream.Schema().Equal(storedSchema(false)) && !stream.Schema().Equal(storedSchema(true)) {
			return fmt.Errorf("%w: it has unexpected columns: %v", ErrFormat, stream.Schema())
		}
		for stream.Next() {
			if answers, err = appendAnswers(answers[:0], stream.Record()); err != nil {
				return err
			}
			if err := visit(answers); err != nil {
				return err
			}
		}
		if err := stream.Err(); err != nil {
			return fmt.Errorf("read predictions: %w", err)
		}
	}
}

// noEOFReader is a reader that turns io.EOF into an error. Otherwise Arrow's reader would accept a file that is
// truncated between two batches.
type noEOFReader struct{ io.Reader }

func (u noEOFReader) Read(p []byte) (int, error) {
	n, err := u.Reader.Read(p)
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

// appendAnswers appends the rows of a record batch.
func appendAnswers(to []Answer, r arrow.Record) ([]Answer, error) {
	var texts [3]func(row int) (string, bool)
	for k := range texts {
		texts[k] = textsOf(r.Column(k).(*array.Dictionary))
	}
	times := r.Column(columnTime).(*array.Timestamp)
	logits := r.Column(columnLogit).(*array.Float32)
	rights := r.Column(columnRight).(*array.Boolean)
	folds := r.Column(columnFold).(*array.Int32)
	var ids *array.String
	if r.NumCols() > columnID {
		ids = r.Column(columnID).(*array.String)
	}
	for row := range int(r.NumRows()) {
		student, ok1 := texts[columnStudent](row)
		item, ok2 := texts[columnItem](row)
		skill, ok3 := texts[columnSkill](row)
		if !ok1 || !ok2 || !ok3 {
			return nil, fmt.Errorf("%w: row %d refers to a student, item or skill name that is missing from the file", ErrFormat, row)
		}
		a := Answer{Student: student, Item: item, Skill: skill, Logit: logits.Value(row), Right: rights.Value(row)}
		if times.IsValid(row) {
			a.Time = int64(times.Value(row))
		}
		if folds.IsValid(row) {
			a.Fold = folds.Value(row)
		}
		if ids != nil {
			a.ID = ids.Value(row)
		}
		to = append(to, a)
	}
	return to, nil
}

// textsOf returns a function that looks up the string in a row. The function returns false if the dictionary index is
// out of range.
func textsOf(column *array.Dictionary) func(row int) (string, bool) {
	names := column.Dictionary().(*array.String)
	numbers := column.Indices().(*array.Int32)
	return func(row int) (string, bool) {
		k := numbers.Value(row)
		if k < 0 || int(k) >= names.Len() {
			return "", false
		}
		return names.Value(int(k)), true
	}
}
