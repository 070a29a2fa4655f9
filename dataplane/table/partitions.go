package table

import (
	"net/url"
	"path"
	"slices"
	"strings"
)

// Spark, Hive, pandas and DuckDB store the columns by which a table is partitioned only in the names of directories, such
// as problem_id=q0/part-0.parquet.

// nullPartition is the value of a partition whose rows have no value.
const nullPartition = "__HIVE_DEFAULT_PARTITION__"

// partitions are columns that have one value in all rows of a file.
type partitions struct{ names, values []string }

// partitionsOutside returns the Hive partitions in the file's path. A column in the header takes precedence over a
// directory, and an inner directory over an outer one.
func (f *File) partitionsOutside(header []string) (p partitions) {
	if f.BelowLevel18 || !strings.Contains(f.Name, "=") {
		return p
	}
	segments := strings.Split(strings.ReplaceAll(f.Name, `\`, "/"), "/")
	for _, dir := range segments[:len(segments)-1] {
		name, text, ok := strings.Cut(dir, "=")
		if name, text = unescape(name), unescape(text); !ok || name == "" || isContainer(dir) || matchColumn(name, header) >= 0 {
			continue
		}
		if text == nullPartition {
			text = ""
		}
		if k := slices.Index(p.names, name); k >= 0 {
			p.values[k] = text
		} else {
			p.names, p.values = append(p.names, name), append(p.values, text)
		}
	}
	return p
}

// isContainer reports whether a segment of a path is an archive or a workbook, whose name precedes those of its parts.
func isContainer(segment string) bool {
	return slices.Contains([]string{".zip", ".xlsx", ".xlsm"}, strings.ToLower(path.Ext(segment)))
}

// unescape decodes percent-escapes. A text with an invalid escape was not escaped by its writer, and stays as it is.
func unescape(text string) string {
	if decoded, err := url.PathUnescape(text); err == nil {
		return decoded
	}
	return text
}

// withPartitions returns a header followed by the file's partitions. It omits a partition that would be guessed instead
// of the file's own time column, since date=2026-03-16 is less precise than the timestamps in the file.
func (f *File) withPartitions(header []string) []string {
	all := slices.Clone(header)
	for _, name := range f.partitionsOutside(header).names {
		if more := append(all, name); guessTime(header) == "" || guessTime(more) != name { //nolint:gocritic // kept only if wanted
			all = more
		}
	}
	return all
}

// guessTime returns the time column that is guessed for a header; empty: there is none.
func guessTime(header []string) string {
	if c, _ := GuessWide(header); len(findQuestions(header)) > 0 && c.Time != columnRow {
		return c.Time
	}
	return GuessColumns(header).Time
}
