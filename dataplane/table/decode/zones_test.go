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
	"github.com/xuri/excelize/v2"

	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
)

// zonedRow returns row k of a log from a school in New York. Each row has a unique id and time.
func zonedRow(k int, zone *time.Location) (id, user int, item string, right bool, at time.Time) {
	return k, k % 31, fmt.Sprintf("question number %d of the book", k%97), k%3 > 0, time.Date(2026, 3, 1, 10, 0, 61*k, 0, zone)
}

const zonedRows = 1500

// zonedText returns head followed by the rows of the log. Each row is printed with format, whose fifth argument is the
// time formatted with layout.
func zonedText(head, format, layout string, zone *time.Location) string {
	for k := range zonedRows {
		id, user, item, right, at := zonedRow(k, zone)
		head += fmt.Sprintf(format, id, user, item, right, at.Format(layout))
	}
	return head
}

func zonedWorkbook(t *testing.T, zone *time.Location) string {
	t.Helper()
	f := excelize.NewFile()
	defer f.Close() //nolint:errcheck // in memory
	names := strings.Split(strings.TrimSpace(tabletest.Header), ",")
	err := f.SetSheetRow("Sheet1", "A1", &names)
	for k := range zonedRows {
		id, user, item, right, at := zonedRow(k, zone)
		_, offset := at.Zone()
		if err == nil { // cells have no time zone, so write New York wall-clock time
			err = f.SetSheetRow("Sheet1", fmt.Sprintf("A%d", k+2), &[]any{id, user, item, 7, right, at.UTC().Add(time.Duration(offset) * time.Second)})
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

// zonedParquet returns the log as pandas saves it. The timestamps have the named zone, or no zone if name is empty.
func zonedParquet(t *testing.T, name string, zone *time.Location) string {
	t.Helper()
	schema := arrow.NewSchema([]arrow.Field{
		{Name: "id", Type: arrow.PrimitiveTypes.Int64},
		{Name: "user", Type: arrow.PrimitiveTypes.Int64},
		{Name: "item", Type: arrow.BinaryTypes.String},
		{Name: "skill", Type: arrow.PrimitiveTypes.Int64},
		{Name: "right", Type: arrow.FixedWidthTypes.Boolean},
		{Name: "at", Type: &arrow.TimestampType{Unit: arrow.Nanosecond, TimeZone: name}},
	}, nil)
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	defer b.Release()
	for k := range zonedRows {
		id, user, item, right, at := zonedRow(k, zone)
		if name == "" {
			_, offset := at.Zone()
			at = at.Add(time.Duration(offset) * time.Second)
		}
		b.Field(0).(*array.Int64Builder).Append(int64(id))
		b.Field(1).(*array.Int64Builder).Append(int64(user))
		b.Field(2).(*array.StringBuilder).Append(item)
		b.Field(3).(*array.Int64Builder).Append(7)
		b.Field(4).(*array.BooleanBuilder).Append(right)
		b.Field(5).(*array.TimestampBuilder).Append(arrow.Timestamp(at.UnixNano()))
	}
	data := string(logtest.RecordBytes(t, b.NewRecord(), logtest.UncompressedLarge()...))
	if len(data) <= 64<<10 {
		t.Fatalf("%d bytes are too few to leave the buffers", len(data))
	}
	return data
}

func TestFormats_GiveTheSameDatasetIDForLocalTimes(t *testing.T) {
	t.Parallel()
	zone, err := time.LoadLocation("America/New_York")
	if err != nil {
		t.Fatal(err)
	}
	c := tabletest.Columns()
	c.TimeZone = zone.String()
	const row, object = "%d,%d,%s,7,%t,%s\n", `{"id":%d,"user":%d,"item":%q,"skill":7,"right":%t,"at":%q}` + "\n"
	xapi := c
	xapi.ID, xapi.Student, xapi.Item, xapi.Skill, xapi.Correct.Column, xapi.Time = "id", "actor.account.name", "object.id", "context.platform", "result.success", "timestamp"
	const statement = `{"id":"%d","actor":{"account":{"name":"%d"}},"object":{"id":%q},"context":{"platform":"7"},"result":{"success":%t},"timestamp":%q}` + "\n"
	want := ""
	for _, f := range []struct{ name, data string }{
		{"xAPI", zonedText("", statement, time.RFC3339, zone)},
		{"CSV", zonedText(tabletest.Header, row, time.DateTime, zone)},
		{"CSV with offsets", zonedText(tabletest.Header, row, time.RFC3339, zone)},
		{"JSON lines", zonedText("", object, "2006-01-02T15:04:05.000", zone)},
		{"Excel", zonedWorkbook(t, zone)},
		{"Parquet without a zone", zonedParquet(t, "", zone)},
		{"Parquet in UTC", zonedParquet(t, "UTC", zone)},
		{"Parquet with a zone", zonedParquet(t, "America/New_York", zone)},
	} {
		names := c
		if f.name == "xAPI" {
			names = xapi
		}
		answers, m := tabletest.DatasetOf(t, f.data, names)
		id := answers[len(answers)-1]
		if want == "" {
			want = id
		}
		if id != want || m.Events != zonedRows {
			t.Errorf("%s gives dataset %s of %d events, xAPI %s", f.name, id, m.Events, want)
		}
	}
}
