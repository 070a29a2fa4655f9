// Package columnflags detects the columns of an event log, and applies the flags that override them.
package columnflags

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/session"
	"cohort/cli/upload"
	"cohort/coordinator/jobfile"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
)

// ColumnFlags returns the flags that select the columns of an event log.
func ColumnFlags() []cli.Flag {
	d := settings.DefaultColumns()
	return []cli.Flag{
		&cli.StringFlag{Name: "preset", Usage: "use the column mapping of the public dataset `NAME`; see \"cohort docs datasets\""},
		&cli.StringFlag{Name: "student", Value: d.Student, Usage: "`COLUMN` with the student ID; columns with common names are detected automatically"},
		&cli.StringFlag{Name: "item", Value: d.Item, Usage: "`COLUMN` with the item (question) ID"},
		&cli.StringFlag{Name: "skill", Value: d.Skill, Usage: "`COLUMN` with the skill"},
		&cli.StringFlag{Name: "correct", Value: d.Correct.Column, Usage: "`COLUMN` that indicates whether the answer is correct"},
		&cli.StringFlag{Name: "time", Value: d.Time, Usage: "`COLUMN` with the answer's timestamp or sequence number"},
	}
}

// DataOf returns the job file's data section for an event log. The columns come from --preset, or are detected from the
// log's header. Column flags and --set override both.
func DataOf(p *session.Session, c *cli.Context, path string) (jobfile.DataSpec, error) {
	s := jobfile.DefaultSpec().Data
	if name := c.String("preset"); name != "" {
		known, ok := jobfile.Preset(name)
		if !ok {
			return s, exitcode.Usagef("--preset %q is unknown; known: %s", name, strings.Join(jobfile.Presets(), ", "))
		}
		s = known
	}
	s.Events = filepath.Clean(path)
	s.FitPresetLookup()
	encoding, err := GivenEncoding(c)
	if err != nil {
		return s, err
	}
	s.Encoding = cmp.Or(encoding, s.Encoding)
	SetColumns(c, &s.Columns)
	if c.String("preset") != "" || hasAllFlags(c) || jobfile.Stored(path) {
		return s, nil
	}
	log, err := upload.LocalLog(c.Context, path)
	if err != nil {
		return s, err
	}
	log.Encoding = s.Encoding
	found, err := decode.Inspect(c.Context, log, slices.Sorted(maps.Values(givenColumns(c))))
	if err != nil {
		return s, err
	}
	header := found.Header
	// Formats and layouts are recognised without --set, which changes one key of their mapping and keeps the others.
	recognise := func(header []string) jobfile.Columns {
		return detect.GuessOtherColumns(header, func(columns *jobfile.Columns) { setFlagColumns(c, columns) })
	}
	guess := func(header []string) jobfile.Columns {
		columns := recognise(header)
		SetColumns(c, &columns)
		return columns
	}
	if err := decode.CheckGuess(log, header, guess); err != nil {
		return s, err
	}
	s.Columns = recognise(header)
	refineActivityColumns(c, path, log, header, &s.Columns)
	mayHoldLists := checkDetected(s, found) != nil
	SetColumns(c, &s.Columns)
	isMatrix := IsGiven(c, "student") && s.Columns.Correct.Column == "" && detect.WideHint(header) != ""
	if wide, ok := detect.GuessWide(header); ok || isMatrix || slices.Contains(c.StringSlice("set"), "data.layout="+jobfile.Wide) {
		s.Layout = jobfile.Wide
		s.Columns = wide
	}
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && !IsGiven(c, "student") {
		// Guess the student column from its values, but only for a single file. In a directory, the guess could pick a
		// column that just numbers the rows of each file, so the import prints a warning instead.
		s.Columns.Student = table.GuessStudent(c.Context, log, header, s.Columns)
	}
	SetColumns(c, &s.Columns)
	if s.Layout == "" && mayHoldLists {
		guessSequences(c, log, header, &s)
	}
	detectScores(p, c, log, header, &s)
	if err := checkDetected(s, found); err != nil {
		return s, cmp.Or(log.CheckNames(header...), err)
	}
	if s.Layout == jobfile.Wide { // any column may be a question
		return s, log.CheckNames(header...)
	}
	return s, log.CheckNames(s.Columns.Student)
}

// checkDetected returns an error that lists every required column that was neither detected nor given.
func checkDetected(s jobfile.DataSpec, found decode.Table) error {
	var fields, flags []string
	for _, f := range columnFields(&s.Columns) {
		if *f.column == "" && f.flag != "item" {
			fields = append(fields, "the "+f.flag+" column")
			flags = append(flags, "--"+f.flag+" COLUMN")
		}
	}
	if len(fields) == 0 {
		return nil
	}
	hint := "If each row holds all of a student's answers, pass --set data.layout=wide (a column per question) or data.layout=sequences (lists in the cells)."
	if s.Layout == jobfile.Sequences {
		hint = "The cells hold lists of answers, so the file is read with data.layout: sequences."
	}
	if s.Layout == jobfile.Wide || (s.Columns.Student == "" && detect.WideHint(found.Header) != "") {
		fields = []string{"the student column"}
		flags = []string{"--student COLUMN"}
		hint = "If each row is a student without an ID, pass --student '$row'."
	}
	return fmt.Errorf("%s: cannot detect %s from the column names: pass %s. %s %s",
		filepath.Base(s.Events), strings.Join(fields, " or "), strings.Join(flags, " "), hint, found.DescribeColumns())
}
