// Package scores stores the results of batch scoring, and exports them as Parquet or CSV.
//
// Each task of a score stage writes one part: a Header as a line of JSON, followed by one length-prefixed record for each
// student. Parts are written and read as streams, so only one student is in memory at a time.
package scores

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"

	"cohort/dataplane/featurelevel"
)

// The versions of the format of parts.
const (
	formatWithoutStatus   = 1
	formatWithoutUnknown  = 2
	FormatWithoutProgress = 3
	formatVersion         = 4
)

// Header describes how the scores of a part were computed.
type Header struct {
	Format  int    `json:"format"` // NewWriter sets it to the newest version
	Model   string `json:"model"`
	Version int    `json:"version"`
	At      int64  `json:"at_ms"`
	Mask    string `json:"mask"` // fingerprint of the key that masked the students
	// ReadsPauses is true if the model's predictions depend on the time between answers.
	ReadsPauses bool `json:"reads_pauses,omitempty"`
}

// None is the value of a probability that the model does not provide.
const None = -1

// Skill is a student's knowledge state on one practised skill.
type Skill struct {
	Name     string
	P        float32 // predicted probability of a correct answer at the time Header.At, or None
	Mastery  float32 // None if the model does not provide it
	Mastered string  // whether the skill is mastered, as the HTTP API words it; empty if the model does not say
	Status   string  // the skill's status, as the HTTP API words it; empty if the model reports none
	Answers  int64
	LastID   string // ID of the last answer on the skill; empty if unknown
	LastTime int64  // time of that answer in Unix milliseconds; 0 if unknown
	Unknown  bool   // the model was not trained on the skill

	// The student's progress at the time Header.At. It does not depend on the model.
	Done, Stuck bool
	Known       float64
}

// Writer writes a part.
type Writer struct {
	out    *bufio.Writer
	record []byte
}

// NewWriter begins a part. The caller must call Flush.
func NewWriter(w io.Writer, h Header) (*Writer, error) {
	out := bufio.NewWriter(w)
	h.Format = formatVersion
	return &Writer{out: out}, json.NewEncoder(out).Encode(h)
}

// Write adds the scores of a student.
func (w *Writer) Write(student string, skills []Skill) error {
	b := appendText(w.record[:0], student)
	for k := range skills {
		s := &skills[k]
		b = appendText(appendText(appendText(b, s.Name), s.Mastered), s.LastID)
		for _, n := range [...]int64{int64(math.Float32bits(s.P)), int64(math.Float32bits(s.Mastery)), s.Answers, s.LastTime} {
			b = binary.AppendVarint(b, n)
		}
		b = appendText(b, s.Status)
		b = appendBool(b, s.Unknown)
		b = appendBool(b, s.Done)
		b = binary.AppendVarint(b, int64(math.Float64bits(s.Known)))
		b = appendBool(b, s.Stuck)
	}
	w.record = b
	_, _ = w.out.Write(binary.AppendVarint(w.out.AvailableBuffer(), int64(len(b)))) // bufio.Writer keeps the error, so the next Write returns it
	_, err := w.out.Write(b)
	return err
}

// Flush writes the buffered scores.
func (w *Writer) Flush() error { return w.out.Flush() }

func appendBool(b []byte, v bool) []byte {
	if v {
		return binary.AppendVarint(b, 1)
	}
	return binary.AppendVarint(b, 0)
}

func appendText(b []byte, s string) []byte {
	return append(binary.AppendVarint(b, int64(len(s))), s...)
}

var errCorrupt = errors.New("the stored scores are corrupt")

// Read calls visit for each student of a part. skills is valid until visit returns.
func Read(r io.Reader, visit func(h Header, student string, skills []Skill) error) error {
	in := bufio.NewReader(r)
	h, err := readHeader(in)
	if err != nil {
		return err
	}
	var record bytes.Buffer
	var skills []Skill
	for {
		size, err := binary.ReadVarint(in)
		if errors.Is(err, io.EOF) {
			return nil
		}
		record.Reset()
		if err == nil {
			_, err = io.CopyN(&record, in, size)
		}
		if err != nil {
			return fmt.Errorf("read scores: %w", err)
		}
		d := decoder{rest: record.Bytes()}
		student := d.text()
		for skills = skills[:0]; len(d.rest) > 0; {
			skills = append(skills, d.skill(h.Format))
		}
		if d.corrupt {
			return errCorrupt
		}
		if err := visit(h, student, skills); err != nil {
			return err
		}
	}
}

func readHeader(in *bufio.Reader) (h Header, err error) {
	line, err := in.ReadSlice('\n')
	switch {
	case err != nil:
		return h, fmt.Errorf("read scores: %w", err)
	case json.Unmarshal(line, &h) != nil, h.Format < formatWithoutStatus:
		return h, errCorrupt
	}
	return h, featurelevel.CheckVersion("the format of the scores", h.Format, formatVersion)
}

// decoder reads the values of a record. After an invalid value, corrupt is set and rest is empty.
type decoder struct {
	rest    []byte
	corrupt bool
}

func (d *decoder) skill(format int) Skill {
	s := Skill{
		Name: d.text(), Mastered: d.text(), LastID: d.text(),
		P: math.Float32frombits(uint32(d.number())), Mastery: math.Float32frombits(uint32(d.number())), Answers: d.number(), LastTime: d.number(),
	}
	if format > formatWithoutStatus {
		s.Status = d.text()
	}
	if format > formatWithoutUnknown {
		s.Unknown = d.number() != 0
	}
	if format > FormatWithoutProgress {
		s.Done = d.number() != 0
		s.Known = math.Float64frombits(uint64(d.number()))
		s.Stuck = d.number() != 0
	}
	return s
}

func (d *decoder) number() int64 {
	v, size := binary.Varint(d.rest)
	if size <= 0 {
		d.rest = nil
		d.corrupt = true
		return 0
	}
	d.rest = d.rest[size:]
	return v
}

func (d *decoder) text() string {
	size := d.number()
	if size < 0 || size > int64(len(d.rest)) {
		d.rest = nil
		d.corrupt = true
		return ""
	}
	s := string(d.rest[:size])
	d.rest = d.rest[size:]
	return s
}
