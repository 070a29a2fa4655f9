package audit

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"cohort/coordinator/wire"
)

// file is a file of the trail.
type file struct {
	path  string
	first uint64 // number of its first line
	size  int64
	at    time.Time // when it was last written
}

// files lists the files of the trail, oldest first.
func (l *Log) files() ([]file, error) {
	entries, err := os.ReadDir(l.Dir) // sorted by name
	if err != nil {
		return nil, err
	}
	var all []file
	for _, e := range entries {
		first, err := strconv.ParseUint(strings.TrimSuffix(e.Name(), ".jsonl"), 10, 64)
		if err != nil || first == 0 || e.Name() != fileName(first) || !e.Type().IsRegular() {
			continue
		}
		info, err := e.Info()
		if err != nil {
			return nil, err
		}
		all = append(all, file{filepath.Join(l.Dir, e.Name()), first, info.Size(), info.ModTime()})
	}
	return all, nil
}

// maxLine is the maximum length of a line in bytes.
const maxLine = 16 << 20

// eachLine calls do for each line of the file, starting at offset, until do returns false. The last line may be
// incomplete.
func (f file) eachLine(offset int64, do func(text []byte) (more bool)) (more bool, err error) {
	r, err := os.Open(f.path)
	if err != nil {
		return false, err
	}
	defer r.Close() //nolint:errcheck // read only
	if _, err := r.Seek(offset, io.SeekStart); err != nil {
		return false, err
	}
	lines := bufio.NewScanner(r)
	lines.Buffer(make([]byte, 64<<10), maxLine)
	for lines.Scan() {
		if !do(lines.Bytes()) {
			return false, nil
		}
	}
	if err := lines.Err(); err != nil {
		return false, fmt.Errorf("read %s: %w", f.path, err)
	}
	return true, nil
}

// numberOf returns a line's sequence number, or 0 if it has none.
func numberOf(text []byte) uint64 {
	rest, ok := bytes.CutPrefix(text, []byte(`{"seq":`))
	digits, _, found := bytes.Cut(rest, []byte(`,`))
	n, err := strconv.ParseUint(string(digits[:min(len(digits), 20)]), 10, 64)
	if !ok || !found || err != nil {
		return 0
	}
	return n
}

// offsetOf returns the byte offset of the line with sequence number seq, or of a line shortly before it. It uses binary
// search, so it reads only small parts of the file.
func (f file) offsetOf(seq uint64) int64 {
	const near = 64 << 10
	low, high := int64(0), f.size // the start of line seq is between low and high
	for high-low > near {
		middle := low + (high-low)/2
		number := uint64(0)
		start := middle
		_, _ = f.eachLine(middle, func(text []byte) bool { // on a read error, the search continues in the lower half
			if start > middle {
				number = numberOf(text)
				return false
			}
			start += int64(len(text)) + 1
			return true
		})
		if number == 0 || number > seq {
			high = middle
		} else {
			low = start
		}
	}
	return low
}

// Query selects the lines that Read returns.
type Query struct {
	From    uint64        // first line number to return
	Since   int64         // earliest time to return, in Unix milliseconds
	Student string        // return only lines about this student ID
	Limit   int           // maximum number of lines
	Wait    time.Duration // how long to wait if no line matches yet
}

// pageBytes is the maximum number of bytes scanned for one page.
const pageBytes = 256 << 20

// errNoKey returns the error for a query by student when the cluster has no HMAC key yet.
func errNoKey() error {
	return &wire.Error{Code: wire.CodeConflict, Message: "students cannot be searched while the cluster is starting: try again shortly"}
}

// Read returns a page of the trail. It skips lines that are not valid JSON; Verify reports them.
func (l *Log) Read(ctx context.Context, q Query) (wire.AuditPage, error) {
	mark := ""
	if q.Student != "" {
		mark = l.Hash(q.Student)
		if mark == "" {
			return wire.AuditPage{}, errNoKey()
		}
	}
	ctx, cancel := context.WithTimeout(ctx, q.Wait)
	defer cancel()
	for {
		l.summing.Lock()
		sums := l.pendingSums(q, mark)
		l.mu.Lock()
		changed := l.changed
		last := l.head.Seq
		l.mu.Unlock()
		l.summing.Unlock()
		page, err := l.readPage(q, mark, last)
		page.Student = mark
		if page.End {
			page.Sums = sums
		}
		if err != nil || len(page.Lines) > 0 || !page.End {
			return page, err
		}
		q.From = page.Next
		select {
		case <-changed:
		case <-ctx.Done():
			return page, nil
		}
	}
}

// pendingSums returns the pending attempt counts (see sums.go) as audit lines, filtered by the query. The caller holds
// l.summing.
func (l *Log) pendingSums(q Query, mark string) []wire.AuditLine {
	return slices.DeleteFunc(l.sums.lines(), func(line wire.AuditLine) bool {
		return line.Time < q.Since || (mark != "" && !slices.Contains(line.Students, mark))
	})
}

// readPage returns the lines that match q. It reads no further than the line whose sequence number is last. mark is the
// hash of the student that the lines must mention, or "" for all lines.
func (l *Log) readPage(q Query, mark string, last uint64) (wire.AuditPage, error) {
	page := wire.AuditPage{Coordinator: l.Node, Lines: []json.RawMessage{}, Next: max(q.From, 1)}
	files, err := l.files()
	if err != nil {
		return page, err
	}
	// Start with the last file that begins at or before the first requested line.
	begin := max(0, sort.Search(len(files), func(k int) bool { return files[k].first > q.From })-1)
	searched := 0
	for _, f := range files[min(begin, len(files)):] {
		if f.at.UnixMilli() < q.Since {
			continue
		}
		more, err := f.eachLine(f.offsetOf(page.Next), func(text []byte) bool {
			seq := numberOf(text)
			if seq < page.Next || seq > last { // lines in a corrupt file may be out of order
				return true
			}
			if len(page.Lines) >= q.Limit || searched > pageBytes {
				return false
			}
			page.Next = seq + 1
			searched += len(text)
			var line wire.AuditLine
			if bytes.Contains(text, []byte(mark)) && json.Unmarshal(text, &line) == nil && line.Time >= q.Since {
				page.Lines = append(page.Lines, bytes.Clone(text))
			}
			return true
		})
		if errors.Is(err, os.ErrNotExist) {
			continue // removed since it was listed
		}
		if err != nil || !more {
			return page, err
		}
	}
	page.Next = max(page.Next, last+1)
	page.End = true
	return page, nil
}
