package decode_test

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/google/go-cmp/cmp"
	"github.com/xuri/excelize/v2"

	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

// encodeTable returns a table, given as CSV without quotes, in every format. Empty cells are absent or null.
func encodeTable(t *testing.T, csv string) map[string]string {
	t.Helper()
	lines := strings.Split(strings.TrimSpace(csv), "\n")
	names := strings.Split(lines[0], ",")
	book := excelize.NewFile()
	defer book.Close() //nolint:errcheck // in memory
	var objects []string
	for k, line := range lines {
		cells := strings.Split(line, ",")
		if err := book.SetSheetRow("Sheet1", fmt.Sprintf("A%d", k+1), &cells); err != nil {
			t.Fatal(err)
		}
		var members []string
		for c, cell := range cells {
			if cell != "" {
				members = append(members, fmt.Sprintf("%q:%q", names[c], cell))
			}
		}
		objects = append(objects, "{"+strings.Join(members, ",")+"}")
	}
	sheet, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	var fields []arrow.Field
	for _, name := range names {
		fields = append(fields, arrow.Field{Name: name, Type: arrow.BinaryTypes.String, Nullable: true})
	}
	list := "[" + strings.Join(objects[1:], ",") + "]"
	return map[string]string{
		"csv": csv, "xlsx": sheet.String(), "jsonl": strings.Join(objects[1:], "\n"), "json": list,
		"api.json": `{"data":{"items":` + list + `}}`, "parquet": parquetOf(t, fields, list),
	}
}

func parquetOf(t *testing.T, fields []arrow.Field, rows string) string {
	t.Helper()
	record, _, err := array.RecordFromJSON(memory.DefaultAllocator, arrow.NewSchema(fields, nil), strings.NewReader(rows))
	if err != nil {
		t.Fatal(err)
	}
	return string(logtest.RecordBytes(t, record))
}

func indent(t *testing.T, text string) string {
	t.Helper()
	var out bytes.Buffer
	if err := json.Indent(&out, []byte(text), "", " "); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestMapping_GivesTheSameAnswersInEveryFormat(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		path, csv string
		columns   settings.Columns
		want      []string
	}{
		"joins, and a day order that a later row decides": {
			path: "quiz", csv: "u,p,step,ok,date,time\nann,p1,a,1,01/02/2026,09:00\nbo,p1,b,0,13/02/2026,09:05\n",
			columns: tabletest.ColumnsOf("u", "$file + p + step", "p + $row", "ok", "date + time"),
			want:    []string{"ann|quiz / p1 / a|p1 / 1|true|2026-02-01 09:00", "bo|quiz / p1 / b|p1 / 2|false|2026-02-13 09:05"},
		},
		"a column whose name looks like a join": {
			path: "quiz", csv: "u,a + b,a,b,ok,at\nann,sum,x,y,1,20260316\n", columns: tabletest.ColumnsOf("u", "a + b", "b + a", "ok", "at"),
			want: []string{"ann|sum|y / x|true|2026-03-16 00:00"},
		},
		"a date at midnight": {
			path: "quiz", csv: "u,k,ok,d,t\nann,k,1,2026-03-16T00:00:00.000,9:30:00\n", columns: tabletest.ColumnsOf("u", "", "k", "ok", "d + t"),
			want: []string{"ann||k|true|2026-03-16 09:30"},
		},
		"wide": {
			path: "topic=sets/quiz", csv: "name,u,Q2,Q10,Q11,at\nA,ann,1,,0,01/02/2026\nB,bo,0,1,1,13/02/2026\nOverall average,,0.5,1,0.5,\n",
			columns: tabletest.ColumnsOf("u", "$file + $question", "topic", "$score", "at"),
			want: []string{
				"ann|quiz / Q2|sets|true|2026-02-01 00:00", "ann|quiz / Q11|sets|false|2026-02-01 00:00",
				"bo|quiz / Q2|sets|false|2026-02-13 00:00", "bo|quiz / Q10|sets|true|2026-02-13 00:00", "bo|quiz / Q11|sets|true|2026-02-13 00:00",
			},
		},
		"wide with listed questions": {
			path: "ann", csv: "sets,maps\n1,0\n", columns: tabletest.ColumnsOf("$file", "$row + $question", "$question", "sets + maps", "$row"),
			want: []string{"ann|1 / sets|sets|true|-", "ann|2 / maps|maps|false|-"},
		},
		"partitions": {
			path: "export/k=outer/user%20id=ann%40x.org/k=a%2Fb+c/item=__HIVE_DEFAULT_PARTITION__/ok=0/date=2026-03-16/part-0", csv: "ok,time\n1,09:00:00\n",
			columns: tabletest.ColumnsOf("user id", "item", "k", "ok", "date + time"),
			want:    []string{"ann@x.org||a/b+c|true|2026-03-16 09:00"},
		},
		"a date partition beside complete times": {
			path: "date=2026-03-16/k=50%/part-0", csv: "u,ok,time\nann,1,2026-03-16T09:00:00Z\nbo,0,1773652200\n", columns: tabletest.ColumnsOf("u", "", "k", "ok", "date + time"),
			want: []string{"ann||50%|true|2026-03-16 09:00", "bo||50%|false|2026-03-16 09:10"},
		},
	} {
		for format, content := range encodeTable(t, c.csv) {
			got, err := tabletest.ScanAnswers(t, tabletest.TextFile(c.path+"."+format, content), c.columns)
			if d := cmp.Diff(c.want, got); err != nil || d != "" {
				t.Errorf("%s in %s: error %v, difference (-want +got):\n%s", name, format, err, d)
			}
		}
	}
}

func TestMapping_JoinsTypedValuesAndLists(t *testing.T) {
	t.Parallel()
	const rows = `[{"u":"ann","k":["a","b"],"ok":true,"date":"2026-03-16","time":"09:05:00"}]`
	typed := parquetOf(t, []arrow.Field{
		{Name: "u", Type: arrow.BinaryTypes.String},
		{Name: "k", Type: arrow.ListOf(arrow.BinaryTypes.String)},
		{Name: "ok", Type: arrow.FixedWidthTypes.Boolean},
		{Name: "date", Type: arrow.FixedWidthTypes.Date32},
		{Name: "time", Type: arrow.FixedWidthTypes.Time64us},
	}, rows)
	want := []string{"ann|1|quiz / a|true|2026-03-16 09:05", "ann|1|quiz / b|true|2026-03-16 09:05"}
	for _, content := range []string{typed, rows} {
		got, err := tabletest.ScanAnswers(t, tabletest.TextFile("quiz", content), tabletest.ColumnsOf("u", "$row", "$file + k", "ok", "date + time"))
		if d := cmp.Diff(want, got); err != nil || d != "" {
			t.Errorf("error %v, difference (-want +got):\n%s", err, d)
		}
	}
}

func TestMapping_JoinsDateAndTimeColumns(t *testing.T) {
	t.Parallel()
	const log = "u,k,ok,y,m,d,compact,date,clock,unix,duration\nann,a,1,2026,3,16,20260316,2026-03-16,09:00,1773651600000,3600000000\n"
	for _, expression := range []string{"y + m + d + clock", "compact + clock", "date + unix"} {
		got, err := tabletest.ScanAnswers(t, tabletest.TextFile("log", log), tabletest.ColumnsOf("u", "", "k", "ok", expression))
		if d := cmp.Diff([]string{"ann||a|true|2026-03-16 09:00"}, got); err != nil || d != "" {
			t.Errorf("%s: error %v, difference (-want +got):\n%s", expression, err, d)
		}
	}
	if got, err := tabletest.ScanAnswers(t, tabletest.TextFile("log", log), tabletest.ColumnsOf("u", "", "k", "ok", "date + duration")); err == nil {
		t.Errorf("a duration of unknown unit: got %q, want an error", got)
	}
}

func TestPartitions_DoNotReplaceGuessedColumns(t *testing.T) {
	t.Parallel()
	header, err := decode.Header(t.Context(), tabletest.TextFile("skill=math/user_id=all/item=q1/log.csv", "learner,topic,correct,time\n"))
	if d := cmp.Diff([]string{"learner", "topic", "correct", "time", "item"}, header); err != nil || d != "" {
		t.Errorf("error %v, difference (-want +got):\n%s", err, d)
	}
}

func TestMapping_AppliesToEachElementOfASequence(t *testing.T) {
	t.Parallel()
	f := tabletest.TextFile("k=sets/quiz.csv", "u,q,ok\nann,\"1,2\",\"1,0\"\n")
	got, err := tabletest.ScanAnswers(t, f, tabletest.ColumnsOf("u", "$file + q", "k", "ok", "$row"), func(m *table.Mapper) { m.Sequences = true })
	if d := cmp.Diff([]string{"ann|quiz / 1|sets|true|-", "ann|quiz / 2|sets|false|-"}, got); err != nil || d != "" {
		t.Errorf("error %v, difference (-want +got):\n%s", err, d)
	}
}

func TestMapping_KeepsOldBehaviourBelowFeatureLevel18(t *testing.T) {
	t.Parallel()
	files := encodeTable(t, "u,k,ok,at\nann,k,1,20260316\n")
	for _, c := range []struct{ format, item, want string }{
		{"parquet", "", "ann||k|true|-"}, {"jsonl", "q", "ann||k|true|2026-03-16 00:00"}, {"jsonl", "u + k", "ann||k|true|2026-03-16 00:00"},
	} {
		f := tabletest.TextFile("q=7/log", files[c.format])
		f.Rules = schema.TimeRules
		got, err := tabletest.ScanAnswers(t, f, tabletest.ColumnsOf("u", c.item, "k", "ok", "at"))
		if err != nil || len(got) != 1 || got[0] != c.want {
			t.Errorf("%s with item %q: got %q and error %v, want %q", c.format, c.item, got, err, c.want)
		}
	}
}

func TestPartitions_BecomeColumnsInsideAnArchive(t *testing.T) {
	t.Parallel()
	for format, content := range encodeTable(t, "skill,correct,ts\nk,1,2026-03-16 09:00\n") {
		var out bytes.Buffer
		w := zip.NewWriter(&out)
		for _, student := range []string{"ann", "bo"} {
			part, err := w.Create("date=2026-03-16/user_id=" + student + "/part-0." + format)
			if err == nil {
				_, err = part.Write([]byte(content))
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		f := tabletest.TextFile("item=all.zip", out.String())
		header, err := decode.Header(t.Context(), f)
		if err != nil {
			t.Fatalf("%s: %v", format, err)
		}
		got, err := tabletest.ScanAnswers(t, f, detect.GuessColumns(header))
		if d := cmp.Diff([]string{"ann||k|true|2026-03-16 09:00", "bo||k|true|2026-03-16 09:00"}, got); err != nil || d != "" {
			t.Errorf("%s with the header %q: error %v, difference (-want +got):\n%s", format, header, err, d)
		}
	}
}

func TestPartitions_WorkWithColumnsMappedByPosition(t *testing.T) {
	t.Parallel()
	got, err := tabletest.ScanAnswers(t, tabletest.TextFile("k=sets/000000_0", "ann,1,2026-03-16,09:00\n"), tabletest.ColumnsOf("1", "", "k", "2", "3 + 4"))
	if d := cmp.Diff([]string{"ann||sets|true|2026-03-16 09:00"}, got); err != nil || d != "" {
		t.Errorf("error %v, difference (-want +got):\n%s", err, d)
	}
}

func TestPartitions_ApplyToEverySheet(t *testing.T) {
	t.Parallel()
	book := excelize.NewFile()
	defer book.Close() //nolint:errcheck // in memory
	_, err := book.NewSheet("Sheet2")
	for sheet, student := range map[string]string{"Sheet1": "ann", "Sheet2": "bo"} {
		err = errors.Join(err, book.SetSheetRow(sheet, "A1", &[]any{"u", "ok"}), book.SetSheetRow(sheet, "A2", &[]any{student, 1}))
	}
	var out bytes.Buffer
	if err := errors.Join(err, book.Write(&out)); err != nil {
		t.Fatal(err)
	}
	got, err := tabletest.ScanAnswers(t, tabletest.TextFile("k=sets/k=all.xlsx", out.String()), tabletest.ColumnsOf("u", "", "k", "ok", "$row"))
	if d := cmp.Diff([]string{"ann||sets|true|-", "bo||sets|true|-"}, got); err != nil || d != "" {
		t.Errorf("error %v, difference (-want +got):\n%s", err, d)
	}
}

func TestAlternatives_UseFirstColumnThatHasAValue(t *testing.T) {
	t.Parallel()
	s := tabletest.Selection{Columns: tabletest.ColumnsOf("user", "absent || code || set + number", "skill", "ok", "at")}
	s.Expect(t, "user,code,set,number,skill,ok,at\nu,c,s,1,k,1,1\nu,NA,s,2,k,1,2\nu,,s,,k,1,3\n", "c k true", "s / 2 k true", " k true")
	s.Columns.Item = "a || b"
	s.Expect(t, "user,a,a || b,skill,ok,at\nu,x,y,k,1,1\n", "y k true")
	_, err := tabletest.ScanAnswers(t, tabletest.TextFile("log", "user,skill,ok,at\nu,k,1,1\n"), s.Columns)
	if err == nil || !strings.Contains(err.Error(), "no such column") {
		t.Errorf("got %v, want an error for a file without any alternative", err)
	}
}
