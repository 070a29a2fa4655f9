package table_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/tabletest"
)

const plainHeader = "user_id,problem_id,skill_id,id,correct,order_id,elapsed,order,name\n"

// plainRows has a row of names and a row of digits, with the columns of plainHeader.
var plainRows = [][]string{
	{"ann@example.org", "p12", "Adding fractions", "97fabcf6-e6ad-44d9", "true", "2024-01-01T00:00:03.049Z", "1.5", "3", "Sums"},
	{"7", "8", "9", "", "0", "1700000000", "1500", "", "5"},
}

// erased is the ID of the only erased student.
type erased string

func (e erased) Has(student string) bool     { return student == string(e) }
func (erased) FindMasked(_, _ string) string { return "" }

// plainScan is everything that a scan reports.
type plainScan struct {
	Events   []dataplane.Event
	Stats    table.Stats
	Findings table.Findings
	Forms    []string
	Names    map[string]string
	Err      string
}

// scanPlain reads rows that follow plainHeader. It also returns how many events came in columns.
func scanPlain(t *testing.T, rows string, change func(*settings.Columns), columns bool) (s plainScan, fast int) {
	c, masker := settings.DefaultColumns(), mask.New(nil)
	c.ID, c.Elapsed, c.Order, c.SkillName = "id", "elapsed", "order", "name"
	masker.Forgotten = erased("erased")
	r := &table.Reader{Emit: func(e dataplane.Event) error { s.Events = append(s.Events, e); return nil }}
	if change != nil {
		change(&c)
	}
	r.Mapper, r.BeginFile = table.NewMapper(c, masker, table.Bounds{}), r.SkipSurvey
	if columns {
		r.EmitColumns = func(c *lake.EventColumns) error {
			for k, student := range c.Student {
				if want := masker.Mask(masker.ID(int(c.Number[k]))); student != want {
					t.Errorf("got student %s, but its number stands for %s", student, want)
				}
				s.Events = append(s.Events, dataplane.Event{
					Student: student, Time: c.Time[k], Order: c.Order[k], ID: c.ID[k], Item: c.Item[k], Skill: c.Skill[k], Correct: c.Correct[k], Elapsed: c.Elapsed[k],
				})
			}
			fast += len(c.Student)
			return nil
		}
	}
	s.Err = fmt.Sprint(table.ScanFile(t.Context(), tabletest.TextFile("log.csv", plainHeader+rows), r))
	s.Stats, s.Findings, s.Forms, s.Names = r.Stats, r.Findings(), r.Forms(), r.SkillNames()
	return s, fast
}

func csvLine(cells []string) string { return `"` + strings.Join(cells, `","`) + "\"\n" }

func TestReader_EmitsPlainRowsAsColumns(t *testing.T) {
	t.Parallel()
	for _, row := range plainRows {
		line, unskilled := csvLine(row), csvLine(slices.Replace(slices.Clone(row), 2, 3, ""))
		if s, fast := scanPlain(t, line+unskilled+line+line, nil, true); fast != 3 {
			t.Errorf("%q: got %d events in columns and error %s, want 3", row, fast, s.Err)
		}
	}
}

func TestReader_ColumnFastPathMatchesRowPathForEachSetting(t *testing.T) {
	t.Parallel()
	rows := "a,p,B c,1,1,5,2,3,n\nb,q,x-y,2,0,6,,,m\nb,q,7,3,2,7,,,\n"
	for name, change := range map[string]func(*settings.Columns){
		"missing":   func(c *settings.Columns) { c.Missing = []string{"q"} },
		"separator": func(c *settings.Columns) { c.SkillSeparator = "-" },
		"spellings": func(c *settings.Columns) { c.MergeSpellings = []string{settings.MergeSkill} },
		"groups":    func(c *settings.Columns) { c.Groups = []string{"name"} },
		"together":  func(c *settings.Columns) { c.Together = "id" },
		"updated":   func(c *settings.Columns) { c.Updated = "id" },
		"equals":    func(c *settings.Columns) { c.Correct.Equals = "id" },
		"drop":      func(c *settings.Columns) { c.Correct.Drop = []string{"0"} },
		"words":     func(c *settings.Columns) { c.Correct.Right, c.Correct.Wrong = "0", "1" },
		"threshold": func(c *settings.Columns) { c.Correct.Threshold = 2 },
		"points":    func(c *settings.Columns) { c.Correct.Threshold = 0.5 },
		"seconds":   func(c *settings.Columns) { c.ElapsedUnit = "s" },
		"joined":    func(c *settings.Columns) { c.Item = "problem_id + skill_id" },
	} {
		want, _ := scanPlain(t, rows, change, false)
		got, _ := scanPlain(t, rows, change, true)
		if d := cmp.Diff(want, got); d != "" || len(want.Events) == 0 {
			t.Errorf("%s: %d events, error %s; %s", name, len(want.Events), want.Err, d)
		}
	}
}

func TestReader_EmitsMoodleDatesAsColumns(t *testing.T) {
	t.Parallel()
	if s, fast := scanPlain(t, "a,p,k,1,1,5 March 2024  9:05 AM,,,\n", nil, true); fast != 1 {
		t.Errorf("got %d events in columns and error %s, want 1", fast, s.Err)
	}
}

func TestReader_SurveysSmallFilesOnFastPath(t *testing.T) {
	t.Parallel()
	const files, rows = 4, 600
	var all []decode.File
	for file := range files {
		text := "id,user,item,skill,right,at\n"
		for k := range rows { // each file numbers its students and questions from 1, but has its own skills
			text += fmt.Sprintf("%d,%d,%d,skill%d,%d,%d\n", file*rows+k, k+1, k%5+1, file, k%4, k)
		}
		all = append(all, tabletest.TextFile(fmt.Sprint(file, ".csv"), text))
	}
	c := tabletest.Columns()
	c.Correct.Threshold = 0.5
	fast := 0
	r := tabletest.Collect(new([]dataplane.Event))
	r.Mapper = table.NewMapper(c, mask.New(nil), table.Bounds{})
	r.Reject = nil
	r.EmitColumns = func(c *lake.EventColumns) error {
		fast += len(c.Time)
		return nil
	}
	if _, err := table.ScanFiles(t.Context(), all, r); err != nil {
		t.Fatal(err)
	}
	if want := files*rows - 1024; fast != want {
		t.Errorf("got %d events in columns, want %d", fast, want)
	}
	found := r.Findings()
	got := map[string]int{"counting files": found.CountingFiles, "sharing files": found.SharingFiles, "high scores": int(found.HighScores)}
	want := map[string]int{"counting files": files, "sharing files": files, "high scores": files * rows / 2}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("findings (-want +got):\n%s", d)
	}
}

func TestReader_RejectsRowsAndReportsProgressOnFastPath(t *testing.T) {
	t.Parallel()
	const rows, invalidRow = 45_000, 30_000
	var text strings.Builder
	text.WriteString("id,user,item,skill,right,at\n")
	for k := range rows {
		right := "1"
		if k == invalidRow {
			right = "perhaps"
		}
		fmt.Fprintf(&text, "%d,%d,%d,%d,%s,%d\n", k, k/50, k%5, k%3, right, k)
	}
	type result struct {
		Stats    table.Stats
		Rejects  []lake.Reject
		Progress []int64
	}
	scan := func(emitColumns func(*lake.EventColumns) error) (found result) {
		r := tabletest.Collect(new([]dataplane.Event))
		r.Mapper = table.NewMapper(tabletest.Columns(), mask.New(nil), table.Bounds{})
		r.EmitColumns = emitColumns
		r.DatesUnusable = true
		r.Rows = func(rows int64) { found.Progress = append(found.Progress, rows) }
		r.Reject = func(row lake.Reject) error {
			found.Rejects = append(found.Rejects, row)
			return nil
		}
		if err := table.ScanFile(t.Context(), tabletest.TextFile("log.csv", text.String()), r); err != nil {
			t.Fatal(err)
		}
		found.Stats = r.Stats
		return found
	}
	fast := 0
	got := scan(func(c *lake.EventColumns) error {
		fast += len(c.Time)
		return nil
	})
	if d := cmp.Diff(scan(nil), got); d != "" {
		t.Errorf("result (-rows +columns):\n%s", d)
	}
	if len(got.Rejects) != 1 {
		t.Errorf("got the rejected rows %v, want one", got.Rejects)
	}
	if want := rows - 1024 - 1; fast != want { // the survey reads the first rows
		t.Errorf("got %d events in columns, want %d", fast, want)
	}
}

func FuzzReader_ColumnsAgreeWithRows(f *testing.F) {
	for k, text := range []string{
		"", "0", "12", "12.0", "-1", "1e15", "1e+05", "1.2E+15", "0.5", "NA", "null", "N/A", " 1", "1 ", "a  b", "a\tb", "a\x1fb", "guest", "erased",
		"a\xffb", "e\u0301", "AJw=", `c('a', 'b')`, "[a, b]", "#REF!", "hint", "user_id", "13/01/2024", "1,5",
		"5 March 2024  9:05 AM", "5. März 2024", "5 March 2024\u00a0", "\u00a0NA", "a long name\x7f\u00a0with a space",
	} {
		for column := range plainRows[0] {
			f.Add(text, uint8(column), (k+column)%2 == 0)
		}
	}
	f.Fuzz(func(t *testing.T, text string, column uint8, digits bool) {
		row := plainRows[0]
		if digits {
			row = plainRows[1]
		}
		changed := slices.Clone(row)
		changed[int(column)%len(row)] = text
		rows := csvLine(row) + csvLine(changed) + csvLine(row)
		want, _ := scanPlain(t, rows, nil, false)
		got, _ := scanPlain(t, rows, nil, true)
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%q: %s", changed, d)
		}
	})
}
