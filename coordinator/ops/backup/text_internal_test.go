package backup

import (
	"context"
	"fmt"
	"io"
	"slices"
	"testing"
)

// nowhere is a Writer that discards all files.
type nowhere struct{ Reader }

func (nowhere) Put(_ context.Context, _ string, r io.Reader) error {
	_, err := io.Copy(io.Discard, r)
	return err
}

func (nowhere) List(context.Context, string, func(string, int64)) error { return nil }

// partsOf returns the hashes of the parts in which lines are stored.
func partsOf(t *testing.T, lines []string) []string {
	t.Helper()
	w, err := newTextWriter(t.Context(), &saver{to: nowhere{}, stored: map[string]int64{}})
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range lines {
		if err := w.addLine([]byte(line)); err != nil {
			t.Fatal(err)
		}
	}
	text, err := w.finish()
	if err != nil {
		t.Fatal(err)
	}
	return text.Parts
}

// Adding, changing or removing a line changes only the part that it is in.
func TestTextParts_ChangeOnlyWhereLineIsEdited(t *testing.T) {
	t.Parallel()
	lines := make([]string, 100_000)
	for k := range lines {
		lines[k] = fmt.Sprintf("line %d\n", k)
	}
	before := partsOf(t, lines)
	lines = slices.Insert(lines, 20_000, "a new line\n")
	lines[50_000] = "another line\n"
	lines = slices.Delete(lines, 80_000, 80_001)
	after := partsOf(t, lines)
	changed := slices.DeleteFunc(after, func(hash string) bool { return slices.Contains(before, hash) })
	if len(before) < 50 || len(changed) > 6 { // a change at a boundary can merge or split parts
		t.Errorf("3 lines change %d of %d parts", len(changed), len(before))
	}
}
