package decode

import (
	"net/url"
	"path"
	"slices"
	"strings"

	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// Spark, Hive, pandas and DuckDB store partition columns only in directory names, such as problem_id=q0/part-0.parquet.

// nullPartition is the value that stands for null in a partition's directory name.
const nullPartition = "__HIVE_DEFAULT_PARTITION__"

// partitions are columns that have one value in all rows of a file.
type partitions struct{ names, values []string }

// partitionsOutside returns the Hive partitions in the file's path that are not also columns in header. If two
// directories have the same name, the inner directory wins.
func (f *File) partitionsOutside(header []string) (p partitions) {
	if f.Rules.Before(schema.ExportRules) || !strings.Contains(f.Name, "=") {
		return p
	}
	segments := strings.Split(strings.ReplaceAll(f.Name, `\`, "/"), "/")
	for _, dir := range segments[:len(segments)-1] {
		name, text, ok := strings.Cut(dir, "=")
		name = decodePercent(name)
		text = decodePercent(text)
		if !ok || name == "" || isContainer(dir) || detect.MatchColumn(name, header) >= 0 {
			continue
		}
		if text == nullPartition {
			text = ""
		}
		if k := slices.Index(p.names, name); k >= 0 {
			p.values[k] = text
		} else {
			p.names = append(p.names, name)
			p.values = append(p.values, text)
		}
	}
	return p
}

// isContainer reports whether a path segment names an archive or a workbook. Such a name appears as a directory in the
// paths of its entries or sheets.
func isContainer(segment string) bool {
	return slices.Contains([]string{".zip", ".xlsx", ".xlsm"}, strings.ToLower(path.Ext(segment)))
}

// decodePercent decodes percent-escapes. Text with an invalid escape is assumed to be unescaped, and is returned
// unchanged.
func decodePercent(text string) string {
	if decoded, err := url.PathUnescape(text); err == nil {
		return decoded
	}
	return text
}

// withPartitions returns the header followed by the file's partition columns. It omits a partition that would displace
// one of the file's own columns in column detection, because partitions are less precise. For example, date=2026-03-16
// must not replace the timestamps in the file.
func (f *File) withPartitions(header []string) []string {
	columns := slices.Clone(header)
	ownGuesses := guessNames(header)
	for _, name := range f.partitionsOutside(header).names {
		extended := append(slices.Clip(columns), name)
		guesses := guessNames(extended)
		field := slices.Index(guesses[:], name)
		displacesColumn := field >= 0 && ownGuesses[field] != ""
		if !displacesColumn {
			columns = append(columns, name)
		}
	}
	return columns
}

// guessNames returns the columns guessed from a header, indexed by Field. Fields without a guess are empty. If the
// header has question columns, the guesses for a wide table replace the student and, if they find one, the time.
func guessNames(header []string) [schema.NumFields]string {
	c := detect.GuessColumns(header)
	if len(detect.FindQuestions(header)) > 0 {
		wide, _ := detect.GuessWide(header)
		c.Student = wide.Student
		if wide.Time != schema.ColumnRow {
			c.Time = wide.Time
		}
	}
	return [schema.NumFields]string{
		schema.FieldStudent: c.Student,
		schema.FieldItem:    c.Item,
		schema.FieldSkill:   c.Skill,
		schema.FieldCorrect: c.Correct.Column,
		schema.FieldTime:    c.Time,
	}
}
