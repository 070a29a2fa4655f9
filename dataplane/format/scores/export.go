package scores

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/format/spreadsheet"
)

// The formats of an export. Both have the columns student, skill, p, mastery, mastered, answers, last_id, last_time, at, model,
// version, status, done, known and stuck. The last three are absent if the parts have no progress.
const (
	CSV     = "csv"
	Parquet = "parquet"
)

// Blobs opens stored parts.
type Blobs interface {
	Get(ctx context.Context, hash string) (io.ReadCloser, error)
}

// Parts are the stored scores of one job.
type Parts struct {
	Blobs  Blobs
	Hashes []string // in the order of the dataset's parts
	// Erased identifies the students to omit. A part can contain students who were erased after it was written.
	Erased dataplane.Forgotten
}

// Totals describes the scores that were read.
type Totals struct {
	Header
	Students, Rows int64
	Undated        int64    // students whose last answer on some skill has no date
	UnknownRows    int64    // rows whose skill the model does not know
	UnknownSkills  []string // the first few skills that the model does not know
}

// maxUnknownSkills limits Totals.UnknownSkills.
const maxUnknownSkills = 3

// add counts the rows of a student.
func (t *Totals) add(skills []Skill) {
	t.Students++
	t.Rows = t.Rows + int64(len(skills))
	undated := false
	for k := range skills {
		s := &skills[k]
		undated = undated || s.LastTime == 0
		if !s.Unknown {
			continue
		}
		t.UnknownRows++
		if len(t.UnknownSkills) < maxUnknownSkills && !slices.Contains(t.UnknownSkills, s.Name) {
			t.UnknownSkills = append(t.UnknownSkills, s.Name)
		}
	}
	if undated {
		t.Undated++
	}
}

// encoder writes rows in a format.
type encoder interface {
	write(h *Header, student string, s *Skill) error
	close() error
}

// Count reads the scores without exporting them.
func (p Parts) Count(ctx context.Context) (Totals, error) {
	return p.eachRow(ctx, func(*Header, string, *Skill) error { return nil })
}

// Export writes the scores as one file. Its bytes depend only on the parts and the erased students.
func (p Parts) Export(ctx context.Context, w io.Writer, format string) (t Totals, err error) {
	withProgress, err := p.hasProgress(ctx)
	if err != nil {
		return t, err
	}
	var e encoder
	switch format {
	case CSV:
		e = newCSVEncoder(w, withProgress)
	case Parquet:
		e, err = newParquetEncoder(w, withProgress)
	default:
		err = fmt.Errorf("scores cannot be written as %q: use parquet or csv", format)
	}
	if err == nil {
		t, err = p.eachRow(ctx, e.write)
	}
	if err != nil {
		return t, err
	}
	return t, e.close()
}

// hasProgress reports whether the parts have the students' progress. All parts of a job agree on that.
func (p Parts) hasProgress(ctx context.Context) (bool, error) {
	if len(p.Hashes) == 0 {
		return true, nil
	}
	r, err := p.Blobs.Get(ctx, p.Hashes[0])
	if err != nil {
		return false, fmt.Errorf("open scores: %w", err)
	}
	defer r.Close() //nolint:errcheck // read only
	h, err := readHeader(bufio.NewReader(r))
	return h.Format > FormatWithoutProgress, err
}

func (p Parts) eachRow(ctx context.Context, visit func(*Header, string, *Skill) error) (t Totals, err error) {
	addStudent := func(h Header, student string, skills []Skill) error {
		t.Header = h
		if p.Erased != nil && p.Erased.FindMasked(h.Mask, student) != "" {
			return nil
		}
		t.add(skills)
		for k := range skills {
			if err := visit(&t.Header, student, &skills[k]); err != nil {
				return err
			}
		}
		return ctx.Err()
	}
	for _, hash := range p.Hashes {
		r, err := p.Blobs.Get(ctx, hash)
		if err != nil {
			return t, fmt.Errorf("open scores: %w", err)
		}
		err = Read(r, addStudent)
		_ = r.Close() // read only
		if err != nil {
			return t, err
		}
	}
	return t, nil
}

type csvEncoder struct {
	out          *spreadsheet.Writer
	row          []string
	withProgress bool
}

func newCSVEncoder(w io.Writer, withProgress bool) *csvEncoder {
	e := &csvEncoder{out: spreadsheet.NewWriter(w), withProgress: withProgress}
	for _, c := range exportColumns(withProgress) {
		e.row = append(e.row, c.Name)
	}
	_ = e.out.Write(e.row) // an error here is reported later by close
	return e
}

func (e *csvEncoder) write(h *Header, student string, s *Skill) error {
	e.row = append(e.row[:0], student, s.Name, formatP(s.P), formatP(s.Mastery), s.Mastered, strconv.FormatInt(s.Answers, 10),
		s.LastID, formatTime(s.LastTime), formatTime(h.At), h.Model, strconv.Itoa(h.Version), s.Status)
	if e.withProgress {
		e.row = append(e.row, strconv.FormatBool(s.Done), strconv.FormatFloat(s.Known, 'g', -1, 64), strconv.FormatBool(s.Stuck))
	}
	return e.out.Write(e.row)
}

func (e *csvEncoder) close() error { return e.out.Flush() }

// formatP formats a probability with the same digits as the HTTP API does.
func formatP(p float32) string {
	if p == None {
		return ""
	}
	return strconv.FormatFloat(float64(p), 'g', -1, 32)
}

func formatTime(ms int64) string {
	if ms == 0 {
		return ""
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z07:00")
}
