package listing

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"cohort/dataplane"
)

// The data files of a table format still contain rows that were deleted or changed. Only the table's metadata says which
// rows are valid, so a table cannot be read as a plain directory.

const deltaLog = "_delta_log"

// TableFormat is a table format and the directory below a table's root that holds its metadata.
type TableFormat struct{ Name, Directory string }

// TableFormats returns the table formats that are rejected.
func TableFormats() []TableFormat {
	return []TableFormat{{"Delta Lake", deltaLog + "/"}, {"Hudi", ".hoodie/"}, {"Iceberg", "metadata/"}}
}

func isMetadataDirectory(name string) bool {
	return name == sinkLog || slices.ContainsFunc(TableFormats(), func(f TableFormat) bool { return f.Directory == name+"/" })
}

// icebergMetadata matches the files that distinguish Iceberg's directory from any other that is called "metadata".
var icebergMetadata = regexp.MustCompile(`^(v?\d[^/]*\.metadata\.json(\.gz)?|version-hint\.text)$`)

// TableOf returns the root and the format of the table whose metadata contains a file. The root is empty or ends in a
// slash. The format is empty if the file is not part of a table's metadata.
func TableOf(name string) (root, format string) {
	for _, f := range TableFormats() {
		at := strings.LastIndex("/"+name, "/"+f.Directory)
		if at >= 0 && (f.Name != "Iceberg" || icebergMetadata.MatchString(name[at+len(f.Directory):])) {
			return name[:at], f.Name
		}
	}
	return "", ""
}

// RejectTables returns an *InputError if one of the names is inside a table of the listing.
func (l Listing) RejectTables(names []string) error {
	checked := map[string]bool{}
	for _, e := range l.Entries {
		root, format := TableOf(e.Name)
		if format == "" || checked[root] {
			continue
		}
		checked[root] = true
		if slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, root) }) {
			return TableError(l.Root+"/"+root, format)
		}
	}
	return nil
}

// TableError returns the error for a directory that is the root of a table.
func TableError(root, format string) error {
	return &dataplane.InputError{File: strings.TrimSuffix(root, "/"), Text: fmt.Sprintf(
		"is a table in %s format, whose files still contain deleted rows. Export a snapshot as Parquet or CSV to another directory "+
			"and read the export. In Spark: spark.read.format(%q).load(TABLE).write.parquet(DIRECTORY). A pipeline can do this in an exec stage",
		format, strings.ToLower(strings.Fields(format)[0]))}
}
