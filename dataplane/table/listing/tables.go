package listing

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/table/schema"
)

// In table formats such as Delta Lake, the data files still contain rows that were deleted or changed. Only the table's
// metadata says which rows are valid, so a table cannot be read as a plain directory.

const deltaLog = "_delta_log"

// Names of table formats.
const (
	Iceberg  = "Iceberg"
	paimon   = "Paimon"
	duckLake = "DuckLake"
)

// TableFormat is a table format that keeps its metadata below the table's root.
type TableFormat struct {
	Name   string
	Prefix string // name prefix of the metadata files, relative to the root
	// Optional check of the part of a name that follows Prefix, for prefixes that ordinary directories also use.
	rest func(string) bool
}

// icebergMetadata matches the file names that distinguish Iceberg's "metadata" directory from other directories with
// that name.
var icebergMetadata = regexp.MustCompile(`^(v?\d[^/]*\.metadata\.json(\.gz)?|version-hint\.text)$`)

// TableFormats returns the table formats that a version of the rules recognises by their metadata.
func TableFormats(rules schema.Rules) []TableFormat {
	formats := []TableFormat{
		{Name: "Delta Lake", Prefix: deltaLog + "/"},
		{Name: "Hudi", Prefix: ".hoodie/"},
		{Name: Iceberg, Prefix: "metadata/", rest: icebergMetadata.MatchString},
	}
	if rules.Before(schema.CheckedRules) {
		return formats
	}
	return append(formats, TableFormat{Name: paimon, Prefix: "snapshot/snapshot-", rest: isDigits})
}

// isMetadataDirectory reports whether a directory with this name holds commit records or the metadata of a table.
func isMetadataDirectory(name string) bool {
	usesDirectory := func(f TableFormat) bool { return f.Prefix == name+"/" }
	return name == sinkLog || slices.ContainsFunc(TableFormats(schema.CheckedRules), usesDirectory)
}

// RootOf checks whether name is a metadata file of this format. If so, it returns the root of the table, which is empty
// or ends in a slash.
func (f TableFormat) RootOf(name string) (root string, ok bool) {
	start := strings.LastIndex("/"+name, "/"+f.Prefix) // index in name of the last path segment that begins with the prefix
	if start < 0 {
		return "", false
	}
	afterPrefix := name[start+len(f.Prefix):]
	if f.rest != nil && !f.rest(afterPrefix) {
		return "", false
	}
	return name[:start], true
}

// RejectTables returns an *InputError if any of the named files belongs to a table in a format such as Delta Lake.
func (l Listing) RejectTables(names []string) error {
	for _, f := range TableFormats(l.Rules) {
		checked := map[string]bool{}
		for _, e := range l.Entries {
			root, ok := f.RootOf(e.Name)
			if !ok || checked[root] {
				continue
			}
			checked[root] = true
			if slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, root) }) {
				return TableError(l.Root+"/"+root, f.Name)
			}
		}
	}
	// DuckLake keeps its metadata in a database, but its data files have a distinctive name.
	if k := slices.IndexFunc(names, isDuckLakeFile); k >= 0 && !l.Rules.Before(schema.CheckedRules) {
		dir, _ := path.Split(names[k])
		return TableError(l.Root+"/"+dir, duckLake)
	}
	return nil
}

// TableError returns the error for a directory that is the root of a table.
func TableError(root, format string) error {
	sparkFormat := strings.ToLower(strings.Fields(format)[0]) // delta for Delta Lake
	example := fmt.Sprintf("In Spark: spark.read.format(%q).load(TABLE).write.parquet(DIRECTORY)", sparkFormat)
	if format == duckLake {
		example = "In DuckDB: COPY TABLE_NAME TO 'FILE.parquet'"
	}
	text := fmt.Sprintf("is a table in %s format, whose files still contain deleted rows. Export a snapshot as Parquet or CSV to another directory "+
		"and read the export. %s. A pipeline can do this in an exec stage with \"before: [extract]\"", format, example)
	return &dataplane.InputError{File: strings.TrimSuffix(root, "/"), Text: text}
}
