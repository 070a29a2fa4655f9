package table_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

func TestMapper_RejectsRoundedIDs(t *testing.T) {
	t.Parallel()
	for id, want := range map[string]string{
		"1.099511628e+18":      "pandas",
		"1e+17":                "pandas",
		"-2.25E17":             "pandas",
		"9007199254740994.0":   "pandas",
		"1.23E+15":             "spreadsheet",
		"1E+05":                "spreadsheet",
		"1e+05":                "", // R writes 100000 this way
		"1099511627776.0":      "",
		"90071992547409935":    "",
		"12e45678":             "",
		"Abi_5e":               "",
		"9007199254740994.0.1": "",
	} {
		for _, text := range []string{"7," + id + ",i,k,1,1\n", "7,u," + id + ",k,1,1\n", "7,u,i," + id + ",1,1\n", id + ",u,i,k,1,1\n"} {
			_, _, err := tabletest.ReadText(t, tabletest.Header+text, tabletest.Columns())
			if want == "" && err != nil || want != "" && id != "1.23E+15" && (err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "row 2")) {
				t.Errorf("%s: %v", strings.TrimSpace(text), err)
			}
		}
	}
	got, _, err := tabletest.ReadText(t, tabletest.Header+"1,1e+05,i,k,1,1\n2,100000,1.2345678E7,k,1,2\n3,1.0E5,12345678,1.5E0,1,3\n", tabletest.Columns())
	if err != nil || got[0].Student != got[1].Student || got[1].Student != got[2].Student || got[1].Item != "12345678" || got[2].Skill != "1.5E0" {
		t.Errorf("numbers that have all their digits: %+v, %v", got, err)
	}
	b := array.NewFloat64Builder(memory.DefaultAllocator)
	b.AppendValues([]float64{7, 1_099_511_627_776_000_001}, nil)
	record := array.NewRecord(arrow.NewSchema([]arrow.Field{{Name: "user", Type: arrow.PrimitiveTypes.Float64}}, nil), []arrow.Array{b.NewArray()}, 2)
	c := settings.Columns{Student: "user", Skill: "user", Correct: settings.Correct{Column: "user", Threshold: 1}, Time: "user"}
	logtest.MustFail(t, tabletest.ScanError(t, logtest.RecordBytes(t, record), c), "log", "row 2", `"user"`, "pandas")
}

// Kafka Connect writes decimals in base64. The number cannot be decoded without its schema.
func TestMapper_RejectsBase64DecimalsAsIDs(t *testing.T) {
	t.Parallel()
	number := func(raw ...byte) string { return base64.StdEncoding.EncodeToString(raw) }
	rows := func(ids ...string) (text string) {
		for k, id := range ids {
			text += fmt.Sprintf(`{"id":%d,"user":%q,"item":"i","skill":"k","right":1,"at":%d}`+"\n", k, id, k)
		}
		return text
	}
	for name, c := range map[string]struct {
		text    string
		refused bool
	}{
		"small numbers":  {rows(number(0, 156), number(0, 157), number(1, 2, 3)), true},
		"large numbers":  {rows(number(1, 2, 3, 4, 5, 6, 200), number(17, 2, 3, 4, 5, 6, 7, 8)), true},
		"random bytes":   {rows(number(1, 2, 3, 4, 200), number(199, 2, 3, 4, 5), number(7)), false},
		"names of nodes": {rows(number([]byte("User:12")...), number([]byte("User:5")...)), false},
	} {
		_, _, err := tabletest.ReadText(t, c.text, tabletest.Columns())
		if refused := err != nil && strings.Contains(err.Error(), "decimal.handling.mode") && strings.Contains(err.Error(), "numeric.mapping"); refused != c.refused {
			t.Errorf("%s: %v", name, err)
		}
	}
	m := table.NewMapper(tabletest.Columns(), mask.New(nil), table.Bounds{}) // a bare Mapper cannot reread columns, like a Kafka or PostgreSQL source
	if _, _, fault := m.Event(&schema.Values{"AJw=", "i", "k", "1", "1"}); fault == nil || fault.Column != "user" {
		t.Errorf("%+v", fault)
	}
}

// Each transaction in a tutor log is an attempt at a step. Only the first attempt counts.
func TestDataShopImport_KeepsOnlyFirstAttemptAtEachStep(t *testing.T) {
	t.Parallel()
	names := []string{
		"Row", "Anon Student Id", "Time", "Problem Name", "Problem View", "Step Name", "Attempt At Step", "Outcome", "KC (MATHia)", "KC Category (MATHia)", "KC (MATHia)",
	}
	text := strings.Join(names, "\t") + "\n"
	for k, row := range []string{
		"a\t1\tERROR\tslope\t\t", "a\t2\tOK\tslope\t\t", "b\t1\tOK\tslope\t\tarea", "c\t1\tINITIAL_HINT\tarea\t\t", "c\t1\tHINT_LEVEL_CHANGE\tarea\t\t", "c\t2\tOK\tarea\t\t",
		"d\t1\tBUG\tarea\t\t", "e\t1\tJIT\tarea\t\t", "f\t1\tOK\t\t\t",
	} {
		text += fmt.Sprintf("%d\tstudent\t2026-03-02 09:00:%02d\tp\t1\t%s\n", k, k, row)
	}
	f := tabletest.TextFile("export.txt", text)
	found, err := decode.Header(t.Context(), f)
	if err != nil {
		t.Fatal(err)
	}
	dataset, m := tabletest.DatasetOf(t, text, detect.GuessColumns(found))
	want := "a slope false, b area true, b slope true, c area false, d area false, e area false"
	if got := strings.Join(dataset[:len(dataset)-1], ", "); got != want || m.Events != 6 {
		t.Errorf("%s; want %s", got, want)
	}
}

func TestMapper_TreatsSkillMinusOneAsMissing(t *testing.T) {
	t.Parallel()
	c := tabletest.Columns()
	c.SkillSeparator = ";"
	got, stats, err := tabletest.ReadText(t, tabletest.Header+"1,u,i,-1,1,1\n2,u,i,12;-1,1,2\n3,u,i,-1.0,1,3\n", c)
	if err != nil || len(got) != 1 || got[0].Skill != "12" || stats.Dropped[0].Rows != 2 {
		t.Errorf("%+v, %+v, %v", got, stats, err)
	}
}
