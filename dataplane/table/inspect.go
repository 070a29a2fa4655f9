package table

import (
	"context"
	"errors"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/format/csv"
	"cohort/dataplane/lake"
)

// Header returns the names of a file's columns. For JSON they are the keys of the first objects. The Hive
// partitions in the file's name follow them.
func Header(ctx context.Context, f File) ([]string, error) {
	var columns []string
	f.header = func(names []string) { columns = slices.Clone(names) }
	err := decodeAhead(ctx, [NumFields]string{}, func(*rowBatch) error { return errEnough }, f.decode)
	if err != nil && !errors.Is(err, errEnough) {
		return nil, err
	}
	return columns, nil
}

// Check reads the first rows of a file as a job would. It returns an error if a column is missing, or if no
// row is an event.
func Check(ctx context.Context, f File, m *Mapper, rows int64) error {
	f.Encoding, f.sequences = m.Encoding, m.Sequences
	to := &Reader{Mapper: m, Emit: func(dataplane.Event) error { return nil }, Reject: func(lake.Reject) error { return nil }}
	err := decodeAhead(ctx, to.fileNames(), func(b *rowBatch) error {
		if err := to.takeBatch(b); err != nil {
			return err
		}
		if to.Stats.Rows >= rows {
			return errEnough
		}
		return nil
	}, f.decode)
	switch {
	case err != nil && !errors.Is(err, errEnough):
		return err
	case to.Stats.Kept == 0 && to.firstReject != nil:
		return to.firstReject
	}
	return nil
}

// tellHeader passes on the names of the columns, and ends the reading if nothing else is asked for.
func (f *File) tellHeader(names []string) error {
	if f.header == nil {
		return nil
	}
	f.header(f.withPartitions(names))
	return errEnough
}

// describeText says how a text is written.
func describeText(found csv.Found, encoding string) string {
	separators := map[byte]string{',': "commas", ';': "semicolons", '\t': "tabs", '|': "bars"}
	name := separators[found.Separator]
	if name == "" {
		name = string(rune(found.Separator))
	}
	text := []string{"text separated by " + name}
	if encoding != "" && encoding != "UTF-8" {
		text = append(text, encoding)
	}
	if found.Header > 0 {
		text = append(text, "the header is not the first row")
	}
	return strings.Join(text, ", ")
}
