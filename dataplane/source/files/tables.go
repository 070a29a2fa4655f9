package files

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"cohort/dataplane"
)

// The data files of table formats still have rows that were deleted or changed; which rows are
// valid is in metadata files. If a table were read as a plain folder, deleted rows would come back.
// So it is refused.

// tableFolder is the folder below a table's root in which a format stores its metadata.
type tableFolder struct{ name, format string }

func tableFolders() [3]tableFolder {
	return [3]tableFolder{{"_delta_log/", "Delta Lake"}, {".hoodie/", "Hudi"}, {"metadata/", "Iceberg"}}
}

// tableOf returns the root and the format of the table to which a metadata file belongs. The root
// is empty or ends in a slash. The format is empty if the file is not part of a table's metadata.
func tableOf(name string) (root, format string) {
	for _, f := range tableFolders() {
		at := strings.Index("/"+name, "/"+f.name)
		if at < 0 {
			continue
		}
		if own := name[at+len(f.name):]; f.format != "Iceberg" || strings.Contains(own, ".metadata.json") || own == "version-hint.text" {
			return name[:at], f.format
		}
	}
	return "", ""
}

// tables has the formats of the tables that were found, by root.
type tables map[string]string

func (t tables) add(name string) {
	if root, format := tableOf(name); format != "" {
		t[root] = format
	}
}

// refuse returns an error if the plan, or one before it, reads files of a table.
func (t tables) refuse(in store, p lakePlan) error {
	for root, format := range t {
		of := func(name string) bool { return strings.HasPrefix(name, root) }
		read := slices.ContainsFunc(p.New, func(o object) bool { return of(o.Name) })
		for folder := range p.Earlier {
			read = read || of(folder)
		}
		if read {
			return tableFault(in, root, format)
		}
	}
	return nil
}

func tableFault(in store, root, format string) error {
	return &dataplane.InputError{File: strings.TrimSuffix(in.String()+"/"+root, "/"), Text: fmt.Sprintf(
		"is a table in %s format, whose files still contain deleted rows. Export a snapshot as Parquet or "+
			"CSV to another directory (for example in an exec stage) and read the export, or read the table through PostgreSQL", format)}
}

// refuseTablesAbove returns an error if the folder that contains all objects of the pattern, or any
// folder above it, is a table. The lake's URL may name a single partition of a table.
func (l *Source) refuseTablesAbove(ctx context.Context) error {
	folder, _ := path.Split(l.pattern.prefix())
	for folder != "" {
		if err := refuseTable(ctx, l.store, folder); err != nil {
			return err
		}
		folder, _ = path.Split(strings.TrimSuffix(folder, "/"))
	}
	for at := l.store; at != nil; at = at.parent() {
		if err := refuseTable(ctx, at, ""); err != nil {
			return err
		}
	}
	return nil
}

var errTable = errors.New("this is a table")

// refuseTable returns an error if a folder is the root of a table. If this worker may not list the
// folder, it assumes that it is none, since credentials are often limited to the lake's prefix.
func refuseTable(ctx context.Context, in store, folder string) error {
	for _, f := range tableFolders() {
		err := in.list(ctx, folder+f.name, func(o object) error {
			if root, format := tableOf(o.Name); format == f.format && root == folder {
				return errTable
			}
			return nil
		})
		if errors.Is(err, errTable) {
			return tableFault(in, folder, f.format)
		}
		if _, closed := errors.AsType[*dataplane.InputError](err); err != nil && !closed {
			return err
		}
	}
	return nil
}
