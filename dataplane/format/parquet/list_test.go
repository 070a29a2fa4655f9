package parquet

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/schema"
	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/value"
)

func TestRead_JoinsSkillListIntoOneString(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		b := array.NewListBuilder(memory.DefaultAllocator, arrow.PrimitiveTypes.Int64)
		var want []string
		for range rapid.IntRange(1, 200).Draw(rt, "rows") {
			var nonNull []string
			n := rapid.SampledFrom([]int{-1, 0, 1, 1, 2, 3, 30}).Draw(rt, "elements")
			b.Append(n >= 0) // otherwise the list is null
			for k := range n {
				if k%3 == 2 {
					b.ValueBuilder().AppendNull()
					continue
				}
				b.ValueBuilder().(*array.Int64Builder).Append(int64(k * 7))
				nonNull = append(nonNull, fmt.Sprint(k*7))
			}
			want = append(want, strings.Join(nonNull, value.ListSeparator))
		}
		rec := array.NewRecord(arrow.NewSchema([]arrow.Field{{Name: "skills", Type: b.Type(), Nullable: true}}, nil), []arrow.Array{b.NewArray()}, int64(len(want)))
		version := rapid.SampledFrom([]parquet.DataPageVersion{parquet.DataPageV1, parquet.DataPageV2}).Draw(rt, "pages")
		data := logtest.RecordBytes(t, rec, parquet.WithDataPageVersion(version), parquet.WithDataPageSize(64), parquet.WithMaxRowGroupLength(70), parquet.WithBatchSize(16),
			parquet.WithDictionaryDefault(rapid.Bool().Draw(rt, "dictionary")))
		got, err := column(t, data, "skills")
		if d := cmp.Diff(want, got); d != "" || err != nil {
			rt.Fatal(d, err)
		}
	})
}

// TestRead_SupportsLegacyListLayouts covers the layouts of old writers, which omit one or both of the groups around an
// element.
func TestRead_SupportsLegacyListLayouts(t *testing.T) {
	t.Parallel()
	element := func(name string) schema.Node {
		return schema.Must(schema.NewPrimitiveNodeLogical(name, parquet.Repetitions.Repeated, schema.StringLogicalType{}, parquet.Types.ByteArray, 0, -1))
	}
	for name, c := range map[string]struct {
		column schema.Node
		level  int16 // definition level of an element
	}{
		"one level":  {element("skills"), 1},
		"two levels": {schema.Must(schema.NewGroupNodeLogical("skills", parquet.Repetitions.Optional, schema.FieldList{element("array")}, schema.ListLogicalType{}, -1)), 2},
	} {
		var b bytes.Buffer
		w := file.NewParquetWriter(&b, schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required, schema.FieldList{c.column}, -1)))
		group := w.AppendRowGroup()
		elements, err := group.NextColumn()
		if err != nil {
			t.Fatal(err)
		}
		texts := []parquet.ByteArray{[]byte("add"), []byte("carry"), []byte("add")}
		if _, err := elements.(*file.ByteArrayColumnChunkWriter).WriteBatch(texts, []int16{c.level, c.level, 0, c.level}, []int16{0, 1, 0, 0}); err != nil {
			t.Fatal(err)
		}
		for _, close := range []func() error{elements.Close, group.Close, w.Close} {
			if err := close(); err != nil {
				t.Fatal(err)
			}
		}
		got, err := column(t, b.Bytes(), "skills")
		if d := cmp.Diff([]string{"add" + value.ListSeparator + "carry", "", "add"}, got); d != "" || err != nil {
			t.Errorf("%s: %s %v", name, d, err)
		}
	}
}
