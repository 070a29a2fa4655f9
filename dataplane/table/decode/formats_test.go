package decode_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/xuri/excelize/v2"

	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
)

// formatRow is a row of the log that the tests save in every format.
type formatRow struct {
	id, user int64
	item     string
	right    bool
	at       time.Time
}

func formatRows() (rows []formatRow) {
	for k := range int64(40) {
		rows = append(rows, formatRow{k, k % 7, fmt.Sprintf("i%d", k%5), k%3 > 0, time.UnixMilli(1_735_650_300_123 + k*61_000).UTC()})
	}
	return rows
}

func textLog(separator string) (text string) {
	text = strings.ReplaceAll(tabletest.Header, ",", separator)
	for _, r := range formatRows() {
		text += strings.Join([]string{fmt.Sprint(r.id), fmt.Sprint(r.user), r.item, "7", fmt.Sprint(r.right), r.at.Format("2006-01-02 15:04:05.999")}, separator) + "\n"
	}
	return text
}

func jsonLines() (text string) {
	for _, r := range formatRows() {
		text += fmt.Sprintf(`{"at":%d,"user":%d,"item":%q,"skill":[7],"right":%t,"id":%d}`+"\n", r.at.UnixMilli(), r.user, r.item, r.right, r.id)
	}
	return text
}

func workbook(t *testing.T) string {
	t.Helper()
	f := excelize.NewFile()
	defer f.Close() //nolint:errcheck // in memory
	format := "dd.mm.yyyy hh:mm"
	style, err := f.NewStyle(&excelize.Style{CustomNumFmt: &format})
	if err == nil {
		names := strings.Split(strings.TrimSpace(tabletest.Header), ",")
		err = f.SetSheetRow("Sheet1", "A1", &names)
	}
	for k, r := range formatRows() {
		if err == nil {
			err = f.SetSheetRow("Sheet1", fmt.Sprintf("A%d", k+2), &[]any{r.id, r.user, r.item, 7, r.right, r.at})
		}
		if err == nil {
			err = f.SetCellStyle("Sheet1", fmt.Sprintf("F%d", k+2), fmt.Sprintf("F%d", k+2), style)
		}
	}
	var out bytes.Buffer
	if err == nil {
		err = f.Write(&out)
	}
	if err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func parquetLog(t *testing.T) string {
	t.Helper()
	schema := arrow.NewSchema([]arrow.Field{
		{Name: "id", Type: arrow.PrimitiveTypes.Int64},
		{Name: "user", Type: arrow.PrimitiveTypes.Int64},
		{Name: "item", Type: arrow.BinaryTypes.String},
		{Name: "skill", Type: arrow.PrimitiveTypes.Float64},
		{Name: "right", Type: arrow.FixedWidthTypes.Boolean},
		{Name: "at", Type: arrow.FixedWidthTypes.Timestamp_ms},
	}, nil)
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	defer b.Release()
	for _, r := range formatRows() {
		b.Field(0).(*array.Int64Builder).Append(r.id)
		b.Field(1).(*array.Int64Builder).Append(r.user)
		b.Field(2).(*array.StringBuilder).Append(r.item)
		b.Field(3).(*array.Float64Builder).Append(7)
		b.Field(4).(*array.BooleanBuilder).Append(r.right)
		b.Field(5).(*array.TimestampBuilder).Append(arrow.Timestamp(r.at.UnixMilli()))
	}
	rec := b.NewRecord()
	defer rec.Release()
	return string(logtest.RecordBytes(t, rec, parquet.WithCompression(compress.Codecs.Uncompressed)))
}

func TestFormats_GiveTheSameDatasetID(t *testing.T) {
	t.Parallel()
	want := ""
	for _, f := range []struct{ name, data string }{
		{"CSV", textLog(",")}, {"TSV", textLog("\t")}, {"JSON lines", jsonLines()}, {"Excel", workbook(t)}, {"Parquet", parquetLog(t)},
	} {
		events := lake.NewEvents()
		o := tabletest.Options{File: "log", Columns: tabletest.Columns(), Mask: mask.New(nil), BeginFile: events.BeginFile}
		if _, err := tabletest.ReadEvents(t.Context(), strings.NewReader(f.data), o, events.Add); err != nil {
			t.Fatalf("%s: %v", f.name, err)
		}
		m, id, err := lake.WriteDataset(t.Context(), lake.NewMemory(), events.JoinNumbers(), "mask")
		if err != nil || m.Events != 40 {
			t.Fatalf("%s: %+v, %v", f.name, m, err)
		}
		if want == "" {
			want = id
		}
		if id != want {
			t.Errorf("%s gives dataset %s, CSV %s", f.name, id, want)
		}
	}
}

// A workbook may have notes on its first sheet, and a sheet for each class.
func TestExcel_ReadsEverySheetWithMappedColumns(t *testing.T) {
	t.Parallel()
	f := excelize.NewFile()
	defer f.Close() //nolint:errcheck // in memory
	row := []any{1, "u1", "i", "k", 1, 5}
	for _, step := range []func() error{
		func() error { return f.SetCellValue("Sheet1", "A1", "Notes of the school") },
		func() error { _, err := f.NewSheet("7a"); return err },
		func() error { _, err := f.NewSheet("7b"); return err },
		func() error {
			names := strings.Split(strings.TrimSpace(tabletest.Header), ",")
			return f.SetSheetRow("7a", "A1", &names)
		},
		func() error {
			names := strings.Split(strings.TrimSpace(tabletest.Header), ",")
			return f.SetSheetRow("7b", "A1", &names)
		},
		func() error { return f.SetSheetRow("7a", "A2", &row) },
		func() error { row[0], row[1] = 2, "u2"; return f.SetSheetRow("7b", "A2", &row) },
	} {
		if err := step(); err != nil {
			t.Fatal(err)
		}
	}
	var out bytes.Buffer
	if err := f.Write(&out); err != nil {
		t.Fatal(err)
	}
	events, _, err := tabletest.ReadText(t, out.String(), tabletest.Columns())
	if err != nil || len(events) != 2 || events[0].Student == events[1].Student {
		t.Errorf("%+v, %v", events, err)
	}
}
