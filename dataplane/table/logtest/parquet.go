package logtest

import (
	"strconv"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"
)

// AnswerSchema returns the schema of the files that ParquetBytes writes.
func AnswerSchema() *arrow.Schema {
	return arrow.NewSchema([]arrow.Field{
		{Name: "id", Type: arrow.PrimitiveTypes.Int64},
		{Name: "user", Type: arrow.PrimitiveTypes.Int32, Nullable: true},
		{Name: "item", Type: arrow.BinaryTypes.String, Nullable: true},
		{Name: "skill", Type: arrow.BinaryTypes.String},
		{Name: "correct", Type: arrow.FixedWidthTypes.Boolean},
		{Name: "at", Type: &arrow.TimestampType{Unit: arrow.Microsecond, TimeZone: "UTC"}},
		{Name: "ms", Type: arrow.PrimitiveTypes.Float64},
		{Name: "note", Type: arrow.BinaryTypes.String}, // a column that Columns does not map
	}, nil)
}

func answerRecord(rows []Answer) arrow.Record {
	b := array.NewRecordBuilder(memory.DefaultAllocator, AnswerSchema())
	defer b.Release()
	for _, r := range rows {
		b.Field(0).(*array.Int64Builder).Append(r.id)
		b.Field(1).(*array.Int32Builder).Append(int32(r.User))
		b.Field(2).(*array.StringBuilder).Append(r.Item)
		b.Field(3).(*array.StringBuilder).Append(r.Skill)
		b.Field(4).(*array.BooleanBuilder).Append(r.Correct)
		b.Field(5).(*array.TimestampBuilder).Append(arrow.Timestamp(r.at.UnixMicro()))
		b.Field(6).(*array.Float64Builder).Append(r.ms)
		b.Field(7).(*array.StringBuilder).Append("note " + strconv.FormatInt(r.id, 10))
	}
	return b.NewRecord()
}

// ParquetBytes returns rows as a Parquet file written by the Arrow library.
func ParquetBytes(t testing.TB, rows []Answer, o ...parquet.WriterProperty) []byte {
	t.Helper()
	rec := answerRecord(rows)
	defer rec.Release()
	return RecordBytes(t, rec, o...)
}

// UncompressedLarge returns writer properties that produce large, uncompressed files.
func UncompressedLarge() []parquet.WriterProperty {
	return []parquet.WriterProperty{
		parquet.WithCompression(compress.Codecs.Uncompressed), parquet.WithDictionaryDefault(false), parquet.WithMaxRowGroupLength(30_000),
	}
}
