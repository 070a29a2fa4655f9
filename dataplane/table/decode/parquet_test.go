package decode_test

import (
	"os"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
)

func TestParquet_RejectsNestedColumnAsSingleValue(t *testing.T) {
	t.Parallel()
	list, _, err := array.FromJSON(memory.DefaultAllocator, arrow.ListOf(arrow.PrimitiveTypes.Int64), strings.NewReader(`[[1,2]]`))
	if err != nil {
		t.Fatal(err)
	}
	data := logtest.RecordBytes(t, array.NewRecord(arrow.NewSchema([]arrow.Field{{Name: "l", Type: list.DataType()}}, nil), []arrow.Array{list}, 1))
	err = tabletest.ScanError(t, data, settings.Columns{Item: "l"})
	logtest.MustFail(t, err, "log", `"l"`, "is a nested value", "l.list.element")
	err = tabletest.ScanError(t, data, settings.Columns{Item: "l.list.element"})
	logtest.MustFail(t, err, "log", "is a list")
	pair := arrow.StructOf(arrow.Field{Name: "id", Type: arrow.PrimitiveTypes.Int64}, arrow.Field{Name: "weight", Type: arrow.PrimitiveTypes.Int64})
	pairs, _, err := array.FromJSON(memory.DefaultAllocator, arrow.ListOf(pair), strings.NewReader(`[[{"id":1,"weight":2}]]`))
	if err != nil {
		t.Fatal(err)
	}
	data = logtest.RecordBytes(t, array.NewRecord(arrow.NewSchema([]arrow.Field{{Name: "p", Type: pairs.DataType()}}, nil), []arrow.Array{pairs}, 1))
	err = tabletest.ScanError(t, data, settings.Columns{Skill: "p"})
	logtest.MustFail(t, err, "is a nested value", "p.list.element.id")
	err = tabletest.ScanError(t, logtest.RecordBytes(t, logtest.TypedRecord(t)), settings.Columns{Skill: "struct"})
	logtest.MustFail(t, err, "is a nested value", "struct.x")
	variant, err := os.ReadFile("../../format/parquet/testdata/variant.parquet")
	if err != nil {
		t.Fatal(err)
	}
	logtest.MustFail(t, tabletest.ScanError(t, variant, settings.Columns{Skill: "v"}), "log", `"v"`, "is a nested value")
}
