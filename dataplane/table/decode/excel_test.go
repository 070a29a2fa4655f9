package decode_test

import (
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/tabletest"
)

// mergedWorkbook returns a workbook with comma-separated rows and merged ranges such as A2:A3.
func mergedWorkbook(t *testing.T, rows, ranges string) string {
	t.Helper()
	f := excelize.NewFile()
	defer f.Close() //nolint:errcheck // in memory
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	for k, row := range strings.Split(rows, "\n") {
		cells := strings.Split(row, ",")
		first, err := excelize.CoordinatesToCellName(1, k+1)
		check(err)
		check(f.SetSheetRow("Sheet1", first, &cells))
	}
	for r := range strings.FieldsSeq(ranges) {
		from, to, _ := strings.Cut(r, ":")
		check(f.MergeCell("Sheet1", from, to))
	}
	out, err := f.WriteToBuffer()
	check(err)
	return out.String()
}

func TestExcel_RepeatsMergedCellInEachOfItsRows(t *testing.T) {
	t.Parallel()
	const head, want = "user,correct,time,skill\n", "a:/x+ a:/y- b:/y+"
	named := settings.Columns{Student: "user", Correct: settings.Correct{Column: "correct"}, Time: "time", Skill: "skill"}
	positions := settings.Columns{Student: "1", Correct: settings.Correct{Column: "2"}, Time: "3", Skill: "4"}
	for name, c := range map[string]struct {
		rows, ranges, want string
		columns            settings.Columns
	}{
		"first and last column": {head + "u,1,1,x\n,0,2,y\nv,1,3", "D3:D4 A2:A3", want, named},
		"title":                 {"Report\n\n" + head + "u,1,1,x\n,0,2,y\nv,1,3,y", "A1:D2 A4:A5", want, named},
		"two header rows":       {"user,answer\n,correct,time,skill\nu,1,1,x\nu,0,2,y\nv,1,3,y", "A1:A2 B1:D1", want, named},
		"tall rows":             {head + "\nu,1,1,x\n\nu,0,2,y\nv,1,3,y", "A1:A2 B1:B2 C1:C2 D1:D2 A3:A4 B3:B4 C3:C4 D3:D4", want, named},
		"wide columns":          {"user,,correct,time,skill\nu,,1,1,x\n,,0,2,y\nv,,1,3,y", "A1:B1 A2:B3 A4:B4", want, named},
		"no header":             {"u,1,1,x\n,0,2,y\nv,1,3,y", "A1:A2", want, positions},
		"long range":            {head + "u,1,1,x" + strings.Repeat("\n,1,1,x", 30), "A2:A32", strings.Repeat(" a:/x+", 31)[1:], named},
	} {
		if events, _, err := tabletest.ReadText(t, mergedWorkbook(t, c.rows, c.ranges), c.columns); err != nil || tabletest.DescribeAnswers(events) != c.want {
			t.Errorf("%s: got %s, %v; want %s", name, tabletest.DescribeAnswers(events), err, c.want)
		}
	}
	if _, _, err := tabletest.ReadText(t, mergedWorkbook(t, head+"u,1,1,x\n,0,2,y\n,1,3,y", "A2:A3"), named); err == nil || !strings.Contains(err.Error(), "row 4") {
		t.Errorf("got %v, want an error about the empty student below the range", err)
	}
}
