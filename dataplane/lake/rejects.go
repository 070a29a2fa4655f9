package lake

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzip"

	"cohort/dataplane"
	"cohort/dataplane/phrase"
)

// Reject is a row that is not a valid event, or an event that is not used for training. It gives the row's location in
// the source, but never the student.
type Reject struct {
	At     string `json:"at"`     // location of the row, such as "log.csv, row 17"
	Column string `json:"column"` // empty if the error concerns the whole row
	Reason string `json:"reason"`
	Day    int64  `json:"day,omitempty"` // see Extraction.UnusableByDay; 0 if the row is not counted there
}

// Place returns the row and column of the error.
func (r Reject) Place() string {
	if r.Column == "" {
		return r.At
	}
	return r.At + phrase.InColumn.Format(r.Column)
}

// CompareRejects defines the canonical order of rejects: by location, then by column and reason. Numbers in locations
// are compared by value.
func CompareRejects(a, b Reject) int {
	return cmp.Or(compareNatural(a.At, b.At), strings.Compare(a.At, b.At), strings.Compare(a.Column, b.Column), strings.Compare(a.Reason, b.Reason))
}

// compareNatural compares two strings in natural order, in which runs of digits are compared by value.
func compareNatural(a, b string) int {
	for a != "" && b != "" {
		na := countDigits(a)
		nb := countDigits(b)
		if na == 0 || nb == 0 {
			if a[0] != b[0] {
				return cmp.Compare(a[0], b[0])
			}
			a, b = a[1:], b[1:]
			continue
		}
		if c := dataplane.Shortlex(strings.TrimLeft(a[:na], "0"), strings.TrimLeft(b[:nb], "0")); c != 0 {
			return c
		}
		a, b = a[na:], b[nb:]
	}
	return cmp.Compare(len(a), len(b))
}

// countDigits returns the length of the run of digits that s begins with.
func countDigits(s string) (n int) {
	for n < len(s) && s[n] >= '0' && s[n] <= '9' {
		n++
	}
	return n
}

// rejectsHeader is the first line of stored rejects.
type rejectsHeader struct {
	Version int `json:"version"`
	Rejects int `json:"rejects"`
}

// WriteRejects sorts rejects into canonical order and stores them as gzip-compressed JSON lines: a header, then one
// line per reject. The result does not depend on the input order.
func WriteRejects(ctx context.Context, b Blobs, all []Reject) (hash string, err error) {
	slices.SortFunc(all, CompareRejects)
	r, w := io.Pipe()
	done := make(chan struct{})
	go func() { // ends after the last line, or when Put has failed and the pipe is closed
		defer close(done)
		w.CloseWithError(encodeRejects(w, all))
	}()
	hash, _, err = b.Put(ctx, r)
	_ = r.Close() // never fails
	<-done
	return hash, err
}

func encodeRejects(w io.Writer, all []Reject) error {
	z := gzip.NewWriter(w)
	out := bufio.NewWriterSize(z, 1<<16)
	lines := json.NewEncoder(out)
	lines.SetEscapeHTML(false)
	if err := lines.Encode(rejectsHeader{manifestVersion, len(all)}); err != nil {
		return err
	}
	for k := range all {
		if err := lines.Encode(&all[k]); err != nil {
			return err
		}
	}
	if err := out.Flush(); err != nil {
		return err
	}
	return z.Close()
}

// ReadRejects calls visit for each stored reject in canonical order. It returns ErrCorrupt if the blob is corrupt,
// which may be detected only after some rejects have been visited.
func ReadRejects(ctx context.Context, b Blobs, hash string, visit func(Reject) error) (err error) {
	rc, err := b.Get(ctx, hash)
	if err != nil {
		return fmt.Errorf("read rejected rows %s: %w", hash, err)
	}
	defer func() { err = errors.Join(err, rc.Close()) }()
	from := &stickyReader{r: ContextReader(ctx, rc)}
	err = decodeRejects(from, visit)
	if from.err != nil { // an I/O error, which the decoder would report as corruption
		err = from.err
	}
	if err != nil {
		return fmt.Errorf("read rejected rows %s: %w", hash, err)
	}
	return nil
}

// stickyReader is a reader that remembers its last error other than io.EOF.
type stickyReader struct {
	r   io.Reader
	err error
}

func (n *stickyReader) Read(p []byte) (int, error) {
	k, err := n.r.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		n.err = err
	}
	return k, err
}

// decodeRejects calls visit for each reject in r. It reads r to EOF.
func decodeRejects(r io.Reader, visit func(Reject) error) error {
	raw := bufio.NewReader(r)
	z, err := gzip.NewReader(raw)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	z.Multistream(false)
	lines := bufio.NewScanner(z)
	lines.Buffer(make([]byte, 0, 1<<16), 8*dataplane.MaxLine)
	var header rejectsHeader
	if err := decodeLine(lines, &header); err != nil {
		return err
	}
	if header.Version != manifestVersion {
		return fmt.Errorf("%w: the file has version %d, but this binary reads version %d", ErrCorrupt, header.Version, manifestVersion)
	}
	for range header.Rejects {
		var reject Reject
		if err := decodeLine(lines, &reject); err != nil {
			return err
		}
		if err := visit(reject); err != nil {
			return err
		}
	}
	if lines.Scan() {
		return fmt.Errorf("%w: the file has more than the %d rejected rows that its header declares", ErrCorrupt, header.Rejects)
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	// Read to the end, where the blob's hash is checked.
	if n, err := io.Copy(io.Discard, raw); err != nil || n > 0 {
		return fmt.Errorf("%w: %d unexpected bytes follow the rejected rows: %w", ErrCorrupt, n, cmp.Or(err, io.ErrUnexpectedEOF))
	}
	return nil
}

// decodeLine reads one line of JSON into to.
func decodeLine(lines *bufio.Scanner, to any) error {
	if !lines.Scan() {
		return fmt.Errorf("%w: the list of rejected rows is truncated: %w", ErrCorrupt, cmp.Or(lines.Err(), io.ErrUnexpectedEOF))
	}
	if err := json.Unmarshal(lines.Bytes(), to); err != nil {
		return fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return nil
}
