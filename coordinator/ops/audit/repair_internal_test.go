package audit

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
)

// trail returns the text of a trail of three lines.
func trail(t testing.TB) []byte {
	t.Helper()
	dir := t.TempDir()
	l := reopen(t, dir)
	for _, who := range []string{"ann", "bob", "eve"} {
		if err := l.Append(wire.AuditLine{Kind: wire.AuditRequest, Who: who}); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(filepath.Join(dir, fileName(1)))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func reopen(t testing.TB, dir string) *Log {
	t.Helper()
	l, err := Open(Config{Dir: dir, Node: "c1", Logger: slog.New(slog.DiscardHandler), Key: func() []byte { return nil }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() }) // the error is irrelevant to the test
	return l
}

// FuzzLastLine checks that lastLineOf returns a line that ends in a newline, that no valid line follows that line, and
// that numberOf returns the line's number.
func FuzzLastLine(f *testing.F) {
	good := trail(f)
	f.Add(good)
	f.Add(good[:len(good)-5])
	f.Add(append([]byte("{}\n"), good...))
	f.Add([]byte(`{"seq":18446744073709551615,"before":""}` + "\n"))
	f.Add([]byte("\n\n\x00"))
	f.Fuzz(func(t *testing.T, text []byte) {
		last, end := lastLineOf(text, true)
		for rest := range bytes.Lines(text[end:]) {
			var line wire.AuditLine
			if bytes.HasSuffix(rest, []byte("\n")) && json.Unmarshal(rest, &line) == nil && line.Seq > 0 && line.Seq < 1<<63-1 {
				t.Errorf("line %d follows the last one", line.Seq)
			}
		}
		if last == nil {
			if end != 0 {
				t.Errorf("no line, but it ends at %d", end)
			}
			return
		}
		if text[end-1] != '\n' {
			t.Errorf("the last line ends in %q", text[end-1])
		}
		again, err := json.Marshal(last.AuditLine)
		if n := numberOf(again); err != nil || n != last.Seq {
			t.Errorf("line %d has the number %d, %v", last.Seq, n, err)
		}
	})
}

// After any corruption of the newest file, a line can still be appended to the trail and read back.
func TestTrail_AcceptsAppendsAfterCorruption(t *testing.T) {
	t.Parallel()
	seed := seedtest.Seed(t)
	r, good := rand.New(rand.NewPCG(seed, 0)), trail(t)
	for range 100 {
		text := bytes.Clone(good[:r.IntN(len(good)+1)])
		for range min(r.IntN(4), len(text)) {
			text[r.IntN(len(text))] = byte(r.Uint32())
		}
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, fileName(1)), text, 0o600); err != nil {
			t.Fatal(err)
		}
		l := reopen(t, dir)
		if err := l.Append(wire.AuditLine{Kind: wire.AuditWrite, On: "new"}); err != nil {
			t.Fatal(err)
		}
		head := l.Head()
		page, err := l.Read(t.Context(), Query{From: head.Seq, Limit: 10})
		if err != nil || !page.End || len(page.Lines) == 0 || !bytes.Contains(page.Lines[len(page.Lines)-1], []byte(`"on":"new"`)) {
			t.Errorf("after %q: %+v, %v", text, page, err)
		}
		c, err := l.Verify(nil)
		if err != nil || len(c.Faults) == 0 && c.Last != head.Seq {
			t.Errorf("after %q: %+v, %v", text, c, err)
		}
	}
}
