package decode

import (
	"context"
	"errors"
	"slices"
	"strings"

	"cohort/dataplane/format/csv"
	"cohort/dataplane/table/schema"
)

// Header returns the names of a file's columns, followed by the Hive partition columns in the file's path. For JSON,
// the names are the keys of the first objects.
func Header(ctx context.Context, f File) ([]string, error) {
	var columns []string
	f.onHeader = func(names []string) { columns = slices.Clone(names) }
	err := decodeAhead(ctx, [schema.NumFields]string{}, func(*Batch) error { return ErrEnough }, f.decode)
	if err != nil && !errors.Is(err, ErrEnough) {
		return nil, err
	}
	return columns, nil
}

// deliverHeader delivers the column names if the Header function is reading the file, and then returns ErrEnough to stop
// the read. Otherwise it returns nil.
func (f *File) deliverHeader(names []string) error {
	if f.onHeader == nil {
		return nil
	}
	f.onHeader(f.withPartitions(names))
	return ErrEnough
}

// describeText describes the detected format of a text file.
func describeText(found csv.Found) string {
	separators := map[byte]string{',': "commas", ';': "semicolons", '\t': "tabs", '|': "bars"}
	name := separators[found.Separator]
	if name == "" {
		name = string(rune(found.Separator))
	}
	text := []string{"text separated by " + name}
	if found.Header > 0 {
		text = append(text, "the header is not the first row")
	}
	return strings.Join(text, ", ")
}
