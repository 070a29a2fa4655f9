package table_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

func TestScanFile_InterpretsTextValuesIdenticallyInAllFormats(t *testing.T) {
	t.Parallel()
	for name, file := range map[string]func(rows [][]string) decode.File{
		"csv": func(rows [][]string) decode.File {
			text := strings.Join(logtest.TextFields(), ",") + "\n"
			for _, row := range rows {
				text += strings.Join(row, ",") + "\n"
			}
			return tabletest.TextFile("log.csv", text)
		},
		"parquet": func(rows [][]string) decode.File { return tabletest.FileOf(logtest.TextParquet(t, rows)) },
		"json": func(rows [][]string) decode.File {
			text := ""
			for _, row := range rows {
				object := map[string]string{}
				for k, name := range logtest.TextFields() {
					object[name] = row[k]
				}
				line, err := json.Marshal(object)
				if err != nil {
					t.Fatal(err)
				}
				text += string(line) + "\n"
			}
			return tabletest.TextFile("log.json", text)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tabletest.CheckTexts(t, func(rows [][]string, r *table.Reader) error { return table.ScanFile(t.Context(), file(rows), r) })
		})
	}
}

// A word that the job file lists as an answer is read as an answer, even if it is also a missing-value marker.
func TestMapper_ConfiguredAnswerWordOverridesMissingValueMarker(t *testing.T) {
	t.Parallel()
	c := logtest.Columns()
	c.Correct = settings.Correct{Column: "correct", Right: "full", Wrong: "none", Drop: []string{"NA"}}
	m := table.NewMapper(c, mask.New(nil), table.Bounds{})
	row := func(answer string) *schema.Values { return &schema.Values{"u", "i", "k", answer, "1"} }
	if e, left, fault := m.Event(row("none")); fault != nil || left != "" || e.Correct {
		t.Errorf("%+v, %q, %v", e, left, fault)
	}
	if _, left, fault := m.Event(row("NA")); left != "correct is NA" || fault != nil {
		t.Errorf("%q, %v", left, fault)
	}
	if _, _, fault := m.Event(row("null")); fault == nil || !strings.HasPrefix(fault.Text, "the answer is empty: ") {
		t.Errorf("%v", fault)
	}
}

func TestMapper_AppliesTimeBoundsInEveryUnit(t *testing.T) {
	t.Parallel()
	day := func(d int) int64 { return time.Date(2025, 5, d, 0, 0, 0, 0, time.UTC).UnixMicro() }
	bounds := table.Bounds{From: day(10), To: day(20)}
	for unit, texts := range map[string][3]string{ // a time before, within and after the bounds
		"":   {"1746748800", "1747130400.25", "1747699200"},
		"s":  {"2025-05-09", "2025-05-10", "2025-05-20"},
		"ms": {"1746748800000", "1747130400000.0", "1747699200000"},
		"us": {"1746748800000000", "1747130400000000.0", "1747699200000000"},
		"ns": {"1746748800000000000", "1747130400000000000", "2025-05-20T00:00:00Z"},
	} {
		c := logtest.Columns()
		c.TimeUnit = unit
		m := table.NewMapper(c, mask.New(nil), bounds)
		for k, text := range texts {
			e, left, fault := m.Event(&schema.Values{"u", "i", "k", "1", text})
			if fault != nil || (left == "") != (k == 1) || k == 1 && (e.Time < bounds.From || e.Time >= bounds.To) {
				t.Errorf("%s in %q: %+v, %q, %v", text, unit, e, left, fault)
			}
		}
	}
}

func TestMapper_RejectsImplausibleTimesIfBoundsAreSet(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ unit, text, want string }{
		{"s", "1747130400000", "set data.columns.time_unit to ms"},
		{"s", "1747130400000000", "set data.columns.time_unit to us"},
		{"ms", "1747130400", "set data.columns.time_unit to s"},
		{"us", "1747130400000000000", "set data.columns.time_unit to ns"},
		{"", "3", "gives an order"},
		{"ms", "48112", "gives an order"},
	} {
		columns := logtest.Columns()
		columns.TimeUnit = c.unit
		for _, bounds := range []table.Bounds{{From: 1_700_000_000 * 1_000_000}, {To: 1_700_000_000 * 1_000_000}} {
			_, left, fault := table.NewMapper(columns, mask.New(nil), bounds).Event(&schema.Values{"u", "i", "k", "1", c.text})
			if fault == nil || fault.Column != "at" || !strings.Contains(fault.Text, c.want) || strings.Contains(fault.Text, c.text+" ") {
				t.Errorf("%s in %q: %q, %+v; want %q", c.text, c.unit, left, fault, c.want)
			}
		}
		if _, _, fault := table.NewMapper(columns, mask.New(nil), table.Bounds{}).Event(&schema.Values{"u", "i", "k", "1", "3"}); fault != nil {
			t.Errorf("without bounds: %+v", fault)
		}
	}
}

// No error repeats the id of a row's student, whichever column contains it.
func TestScanFile_ErrorsDoNotRevealStudentIDs(t *testing.T) {
	t.Parallel()
	const secret = "s3cret"
	names := strings.Join(logtest.TextFields(), ",") + "\n"
	for name, text := range map[string]string{
		"no header":           secret + ",i1,k1,1,2025-01-01,1,2\n",
		"no header, no digit": "secret,i,k,true,,,\n",
		"near":                "user5,i1,k1,1,2025-01-01,1,2\n",
		"answer":              names + secret + ",i,k," + secret + ",1,1,1\n",
		"time":                names + secret + ",i,k,1," + secret + ",1,1\n",
		"response time":       names + secret + ",i,k,1,1,1," + secret + "\n",
		"quote":               names + `"` + secret + `"x,i,k,1,1,1,1` + "\n",
	} {
		var events []dataplane.Event
		err := table.ScanFile(t.Context(), tabletest.TextFile("log.csv", text), tabletest.Collect(&events))
		if err == nil || strings.Contains(err.Error(), secret) || strings.Contains(err.Error(), "secret") || strings.Contains(err.Error(), "user5") {
			t.Errorf("%s: %v", name, err)
		}
	}
	_, err := table.ReadFolds(t.Context(), tabletest.TextFile("f", "user,fold\n1,1\n1,"+secret+"\n"), table.FoldOptions{Student: "user", Column: "fold", Mask: mask.New(nil)})
	if err == nil || strings.Contains(err.Error(), secret) {
		t.Error(err)
	}
}

func TestMapper_ReadsFullAndZeroCreditInAnyNotation(t *testing.T) {
	t.Parallel()
	f := tabletest.TextFile("log.csv", "user,skill,right,at\nann,a,1E+00,1\nann,b,0E-10,2\nann,c,100%,3\nann,d,5E-01,4\n")
	for rules, want := range map[schema.Rules]string{schema.CheckedRules: "ann||a|true|- ann||b|false|- ann||c|true|-", schema.ExportRules: ""} {
		got, err := tabletest.ScanAnswers(t, f, tabletest.ColumnsOf("user", "", "skill", "right", "at"), func(m *table.Mapper) { m.Rules = rules })
		if strings.Join(got, " ") != want || err != nil {
			t.Errorf("rules %d: got %q, %v; want %q", rules, got, err, want)
		}
	}
}
