package predictions

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"time"

	"cohort/dataplane/format/spreadsheet"
)

// The output formats of Convert. All have the columns student, item, skill, time, p, right, fold and id. Unknown values
// are empty.
const (
	CSV     = "csv"
	Parquet = "parquet"
	JSON    = "json" // JSON Lines
)

// encoder writes answers in a format.
type encoder interface {
	write([]Answer) error
	close() error
}

// Convert reads the streams in r and writes them in the given format. It holds one record batch in memory at a time,
// and returns the number of answers.
func Convert(w io.Writer, r io.Reader, format string) (count int64, err error) {
	return Filter(nil).Convert(w, r, format)
}

// Convert is like the function Convert, but skips the omitted answers.
func (omits Filter) Convert(w io.Writer, r io.Reader, format string) (count int64, err error) {
	var e encoder
	switch format {
	case CSV:
		e = newCSVEncoder(w)
	case Parquet:
		e, err = newParquetEncoder(w)
	case JSON:
		e = newJSONEncoder(w)
	default:
		err = fmt.Errorf("predictions cannot be written as %q", format)
	}
	if err != nil {
		return 0, err
	}
	err = omits.read(r, func(answers []Answer) error {
		count += int64(len(answers))
		return e.write(answers)
	})
	if err != nil {
		return count, err
	}
	return count, e.close()
}

// appendTime appends a time with a fixed number of digits, so that all rows have the same format.
func appendTime(buf []byte, ms int64) []byte {
	return time.UnixMilli(ms).UTC().AppendFormat(buf, "2006-01-02T15:04:05.000Z07:00")
}

type csvEncoder struct {
	*spreadsheet.Writer
	row []string
}

func newCSVEncoder(w io.Writer) *csvEncoder {
	e := &csvEncoder{spreadsheet.NewWriter(w), []string{"student", "item", "skill", "time", "p", "right", "fold", "id"}}
	_ = e.Write(e.row) // an error here is reported later by close
	return e
}

func (e *csvEncoder) write(answers []Answer) error {
	for k := range answers {
		a := &answers[k]
		at := ""
		right := "0"
		fold := ""
		if a.Time != 0 {
			at = string(appendTime(nil, a.Time))
		}
		if a.Right {
			right = "1"
		}
		if a.Fold != 0 {
			fold = strconv.Itoa(int(a.Fold))
		}
		e.row = append(e.row[:0], a.Student, a.Item, a.Skill, at, strconv.FormatFloat(a.P(), 'g', -1, 64), right, fold, a.ID)
		if err := e.Write(e.row); err != nil {
			return fmt.Errorf("write predictions: %w", err)
		}
	}
	return nil
}

func (e *csvEncoder) close() error {
	if err := e.Flush(); err != nil {
		return fmt.Errorf("write predictions: %w", err)
	}
	return nil
}

type jsonEncoder struct {
	out   *bufio.Writer
	lines *json.Encoder
}

func newJSONEncoder(w io.Writer) *jsonEncoder {
	out := bufio.NewWriter(w)
	return &jsonEncoder{out, json.NewEncoder(out)}
}

// jsonAnswer is a line of JSON.
type jsonAnswer struct {
	Student string  `json:"student"`
	Item    string  `json:"item,omitempty"`
	Skill   string  `json:"skill"`
	Time    string  `json:"time,omitempty"`
	P       float64 `json:"p"`
	Right   int     `json:"right"`
	Fold    int32   `json:"fold,omitempty"`
	ID      string  `json:"id,omitempty"`
}

func (e *jsonEncoder) write(answers []Answer) error {
	for k := range answers {
		a := &answers[k]
		line := jsonAnswer{Student: a.Student, Item: a.Item, Skill: a.Skill, P: a.P(), Fold: a.Fold, ID: a.ID}
		if a.Time != 0 {
			line.Time = string(appendTime(nil, a.Time))
		}
		if a.Right {
			line.Right = 1
		}
		if err := e.lines.Encode(line); err != nil {
			return fmt.Errorf("write predictions: %w", err)
		}
	}
	return nil
}

func (e *jsonEncoder) close() error {
	if err := e.out.Flush(); err != nil {
		return fmt.Errorf("write predictions: %w", err)
	}
	return nil
}
