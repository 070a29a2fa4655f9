package audit_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/ops/audit"
	"cohort/coordinator/wire"
)

// open opens a trail whose files are rotated at size bytes.
func open(t testing.TB, dir string, size int64) *audit.Log {
	t.Helper()
	l, err := audit.Open(audit.Config{
		Dir: dir, Node: "c1", FileSize: size, Logger: slog.New(slog.DiscardHandler), Key: func() []byte { return []byte("key") },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() }) // a test may have closed it
	return l
}

// appendLines appends n lines, one at a time.
func appendLines(t testing.TB, l *audit.Log, n int) {
	t.Helper()
	for range n {
		if err := l.Append(wire.AuditLine{Kind: wire.AuditRequest, Who: "ann", Time: 1}); err != nil {
			t.Fatal(err)
		}
	}
}

func readAll(t testing.TB, l *audit.Log, q audit.Query) (all []wire.AuditLine) {
	t.Helper()
	if q.Limit == 0 {
		q.Limit = 1000
	}
	for {
		page, err := l.Read(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, decode(t, page)...)
		if q.From = page.Next; page.End {
			return all
		}
	}
}

func decode(t testing.TB, page wire.AuditPage) []wire.AuditLine {
	t.Helper()
	all := make([]wire.AuditLine, len(page.Lines))
	for k, text := range page.Lines {
		if err := json.Unmarshal(text, &all[k]); err != nil {
			t.Fatal(err)
		}
	}
	return all
}

func filesOf(t testing.TB, dir string) []string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*.jsonl"))
	if err != nil || len(names) == 0 {
		t.Fatalf("%q, %v", names, err)
	}
	return names
}

// fault returns the text of the first problem that Verify finds, or "" if there is none.
func fault(t testing.TB, l *audit.Log, known *wire.AuditTrail) string {
	t.Helper()
	c, err := l.Verify(known)
	if err != nil {
		t.Fatal(err)
	}
	if len(c.Faults) == 0 {
		return ""
	}
	return c.Faults[0].Text
}

func TestTrail_ContinuesAcrossFilesAndRestarts(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	l := open(t, dir, 1000)
	appendLines(t, l, 20)
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	l = open(t, dir, 1000)
	appendLines(t, l, 20)
	if n := len(filesOf(t, dir)); n < 5 {
		t.Errorf("%d files", n)
	}
	if f := fault(t, l, nil); f != "" {
		t.Error(f)
	}
	for _, from := range []uint64{0, 1, 2, 17, 39, 40, 41} {
		lines := readAll(t, l, audit.Query{From: from, Limit: 7})
		want := 41 - max(int(from), 1)
		if len(lines) != want || want > 0 && (lines[0].Seq != max(from, 1) || lines[want-1].Seq != 40) {
			t.Errorf("from %d: %d lines", from, len(lines))
		}
	}
}

// The file is long enough that Read finds the line by binary search.
func TestRead_FindsLineInLongFile(t *testing.T) {
	t.Parallel()
	l := open(t, t.TempDir(), 0)
	for range 60 {
		appendLines(t, l, 1)
		if err := l.Append(slices.Repeat([]wire.AuditLine{{Kind: wire.AuditWrite, Text: strings.Repeat("x", 50)}}, 99)...); err != nil {
			t.Fatal(err)
		}
	}
	for from := uint64(1); from <= 6000; from += 371 {
		page, err := l.Read(t.Context(), audit.Query{From: from, Limit: 1})
		if err != nil || len(page.Lines) != 1 || decode(t, page)[0].Seq != from || page.Next != from+1 {
			t.Errorf("from %d: %+v, %v", from, page, err)
		}
	}
}

func TestVerify_ReportsFirstCorruptLine(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(text string) string // applied to the second file
		want   string
	}{
		"nothing":   {func(s string) string { return s }, ""},
		"a letter":  {func(s string) string { return strings.Replace(s, "ann", "bob", 1) }, "line 7 does not match the hash of the previous line"},
		"a line":    {func(s string) string { return s[strings.Index(s, "\n")+1:] }, "line 6 is missing: the next line is 7"},
		"no JSON":   {func(s string) string { return "x" + s }, "line 6 cannot be read"},
		"all of it": {func(string) string { return "" }, "line 6 is missing: the next line is 11"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			l := open(t, dir, 1)
			for range 5 {
				if err := l.Append(slices.Repeat([]wire.AuditLine{{Kind: wire.AuditRequest, Who: "ann"}}, 5)...); err != nil {
					t.Fatal(err)
				}
			}
			second := filesOf(t, dir)[1]
			text, err := os.ReadFile(second)
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(second, []byte(c.change(string(text))), 0o600); err != nil {
				t.Fatal(err)
			}
			if got := fault(t, l, nil); !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// A rewritten trail has a valid hash chain, but it does not match the head that the cluster recorded.
func TestVerify_DetectsRewrittenTrailByRecordedHead(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	l := open(t, dir, 0)
	appendLines(t, l, 10)
	known := &wire.AuditTrail{Coordinator: "c1", Head: l.Head()}
	if has, err := l.Has(known.Head); !has || err != nil {
		t.Errorf("has its head: %t, %v", has, err)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	file := filesOf(t, dir)[0]
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.SplitAfter(string(text), "\n")
	if err := os.WriteFile(file, []byte(strings.Join(lines[:5], "")), 0o600); err != nil {
		t.Fatal(err)
	}
	l = open(t, dir, 0)
	if err := l.Append(wire.AuditLine{Kind: wire.AuditRequest, Who: "eve"}); err != nil {
		t.Fatal(err)
	}
	appendLines(t, l, 20)
	if f := fault(t, l, nil); f != "" {
		t.Errorf("without the head: %s", f)
	}
	const want = "line 10 differs from the line that the cluster recorded"
	if f := fault(t, l, known); !strings.HasPrefix(f, want) {
		t.Errorf("got %q", f)
	}
	if has, err := l.Has(known.Head); has || err != nil {
		t.Errorf("has the old head: %t, %v", has, err)
	}
	later := &wire.AuditTrail{Head: l.Head(), Lost: []wire.AuditHead{known.Head}}
	if f := fault(t, l, later); !strings.HasPrefix(f, want) {
		t.Errorf("with a newer head: %q", f)
	}
}

func TestOpen_RepairsAndReportsTornLine(t *testing.T) {
	t.Parallel()
	for _, rest := range []string{`{"seq":6,"bef`, "\x00\x00\x00", "{}\n", "garbage\nmore\n"} {
		dir := t.TempDir()
		l := open(t, dir, 0)
		appendLines(t, l, 5)
		file := filesOf(t, dir)[0]
		if err := errors.Join(l.Close(), appendTo(file, rest)); err != nil {
			t.Fatal(err)
		}
		l = open(t, dir, 0)
		appendLines(t, l, 1)
		lines := readAll(t, l, audit.Query{})
		if len(lines) != 7 || lines[5].Kind != wire.AuditRepair || !strings.HasPrefix(lines[5].Text, fmt.Sprint("a partial line of ", len(rest), " bytes")) {
			t.Errorf("%q: %+v", rest, lines[min(5, len(lines)):])
		}
		if f := fault(t, l, nil); f != "" {
			t.Error(f)
		}
		if torn, err := os.ReadFile(file + ".torn"); string(torn) != rest {
			t.Errorf("%q: moved %q, %v", rest, torn, err)
		}
	}
}

func appendTo(path, text string) error {
	f, err := os.OpenFile(path, os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}

func TestRead_FiltersLinesByStudentID(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	l := open(t, dir, 500)
	for _, s := range []string{"ann", "bob", "ann", "eve"} {
		if err := l.Request(t.Context(), "GET", "/x", []string{s, s}, 200); err != nil {
			t.Fatal(err)
		}
	}
	lines := readAll(t, l, audit.Query{Student: "ann"})
	if len(lines) != 2 || lines[0].Seq != 1 || lines[1].Seq != 3 || len(lines[0].Students) != 1 {
		t.Errorf("got %+v", lines)
	}
	for _, f := range filesOf(t, dir) {
		if text, err := os.ReadFile(f); err != nil || strings.Contains(string(text), "ann") {
			t.Errorf("%s names a student: %v", f, err)
		}
	}
	l.Key = func() []byte { return nil }
	if _, err := l.Read(t.Context(), audit.Query{Student: "ann"}); err == nil || !strings.Contains(err.Error(), "is starting") {
		t.Errorf("without a key: %v", err)
	}
}
