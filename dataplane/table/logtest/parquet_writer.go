package logtest

import (
	"bytes"
	"encoding/binary"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/bitutil"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/apache/arrow/go/v17/parquet/file"
)

// RecordBytes returns a Parquet file that holds the given Arrow record batch. The default codec is Snappy.
//
// The Arrow library encodes the file. Its package pqarrow could also convert the record, but takes minutes to compile.
func RecordBytes(t testing.TB, rec arrow.Record, o ...parquet.WriterProperty) []byte {
	t.Helper()
	o = append([]parquet.WriterProperty{parquet.WithCompression(compress.Codecs.Snappy)}, o...)
	props := parquet.NewWriterProperties(o...)
	root := groupNode(t, props.RootName(), props.RootRepetition(), rec.Schema().Fields(), props.Version())
	var out bytes.Buffer
	w := file.NewParquetWriter(&out, root, file.WithWriterProps(props), file.WithWriteMetadata(fileMetadata(t, rec.Schema())))
	for from := int64(0); from == 0 || from < rec.NumRows(); from += props.MaxRowGroupLength() { // an empty file has one row group
		rows := make([]slot, min(props.MaxRowGroupLength(), rec.NumRows()-from))
		for k := range rows {
			rows[k].index = int32(from) + int32(k)
		}
		group := w.AppendRowGroup()
		for k, f := range rec.Schema().Fields() {
			writeField(t, group, f, rec.Column(k), rows, 0)
		}
		failOnError(t, group.Close())
	}
	failOnError(t, w.Close())
	return out.Bytes()
}

// slot is one entry of a Parquet column, with its definition and repetition levels.
type slot struct {
	index                  int32 // position of the value in its array, or absent
	definition, repetition int16
}

// absent is the index of a null, and of the placeholder for an empty list.
const absent = -1

// writeField writes the columns of a field. depth is the number of lists that contain the field.
func writeField(t testing.TB, group file.SerialRowGroupWriter, f arrow.Field, values arrow.Array, slots []slot, depth int16) {
	t.Helper()
	if f.Nullable {
		slots = markNulls(values, slots)
	}
	switch values := values.(type) {
	case *array.Struct:
		for k, child := range f.Type.(*arrow.StructType).Fields() {
			writeField(t, group, child, values.Field(k), slots, depth)
		}
	case *array.List:
		writeField(t, group, f.Type.(*arrow.ListType).ElemField(), values.ListValues(), elementSlots(values, slots, depth+1), depth+1)
	default:
		w, err := group.NextColumn()
		failOnError(t, err)
		writeColumn(w, values, slots)
	}
}

// markNulls returns the slots of a nullable field.
func markNulls(values arrow.Array, slots []slot) []slot {
	marked := slices.Clone(slots)
	for k, s := range slots {
		if s.index == absent || values.IsNull(int(s.index)) {
			marked[k].index = absent
		} else {
			marked[k].definition++
		}
	}
	return marked
}

// elementSlots returns the slots of the lists' elements. depth is the repetition level of an element that continues its list.
func elementSlots(lists *array.List, slots []slot, depth int16) (elements []slot) {
	for _, s := range slots {
		var from, to int64
		if s.index != absent {
			from, to = lists.ValueOffsets(int(s.index))
		}
		if from == to {
			s.index = absent
			elements = append(elements, s)
		}
		for k := from; k < to; k++ {
			elements = append(elements, slot{index: int32(k), definition: s.definition + 1, repetition: s.repetition})
			s.repetition = depth
		}
	}
	return elements
}

// writeColumn writes the values that the slots select.
func writeColumn(w file.ColumnChunkWriter, values arrow.Array, slots []slot) {
	version := w.Properties().Version()
	switch w := w.(type) {
	case *file.BooleanColumnChunkWriter:
		writeSlots(w, slots, values.(*array.Boolean).Value)
	case *file.Int32ColumnChunkWriter:
		writeSlots(w, slots, func(k int) int32 { return int32(integerAt(values, k, version)) })
	case *file.Int64ColumnChunkWriter:
		writeSlots(w, slots, func(k int) int64 { return integerAt(values, k, version) })
	case *file.Float32ColumnChunkWriter:
		writeSlots(w, slots, values.(*array.Float32).Value)
	case *file.Float64ColumnChunkWriter:
		writeSlots(w, slots, values.(*array.Float64).Value)
	case *file.ByteArrayColumnChunkWriter:
		writeSlots(w, slots, func(k int) parquet.ByteArray { return bytesAt(values, k) })
	case *file.FixedLenByteArrayColumnChunkWriter:
		writeSlots(w, slots, func(k int) parquet.FixedLenByteArray { return bytesAt(values, k) })
	}
}

// spacedWriter writes values with a gap for each null. The library's WriteBatch needs no gaps, but hangs on version 2 pages if
// a list is longer than a batch.
type spacedWriter[T any] interface {
	LevelInfo() file.LevelInfo
	WriteBatchSpaced(values []T, definitions, repetitions []int16, validBits []byte, validBitsOffset int64)
}

func writeSlots[T any](w spacedWriter[T], slots []slot, at func(int) T) {
	values := make([]T, len(slots))
	validBits := make([]byte, bitutil.BytesForBits(int64(len(slots))))
	definitions := make([]int16, len(slots))
	repetitions := make([]int16, len(slots))
	n := 0
	for k, s := range slots {
		definitions[k] = s.definition
		repetitions[k] = s.repetition
		if s.index != absent {
			values[n] = at(int(s.index))
			bitutil.SetBit(validBits, n)
		}
		if s.definition >= w.LevelInfo().RepeatedAncestorDefLevel { // a null or empty list leaves no gap
			n++
		}
	}
	w.WriteBatchSpaced(values[:n], definitions, repetitions, validBits, 0)
}

// integerAt returns a value in the form in which Parquet stores it as an integer.
func integerAt(values arrow.Array, k int, v parquet.Version) int64 {
	switch values := values.(type) {
	case *array.Int8:
		return int64(values.Value(k))
	case *array.Int16:
		return int64(values.Value(k))
	case *array.Int32:
		return int64(values.Value(k))
	case *array.Uint8:
		return int64(values.Value(k))
	case *array.Uint16:
		return int64(values.Value(k))
	case *array.Uint32:
		return int64(values.Value(k))
	case *array.Uint64:
		return int64(values.Value(k))
	case *array.Date32:
		return int64(values.Value(k))
	case *array.Date64:
		return int64(arrow.Date32FromTime(values.Value(k).ToTime()))
	case *array.Time64:
		return int64(values.Value(k))
	case *array.Timestamp:
		unit := values.DataType().(*arrow.TimestampType).Unit
		return arrow.ConvertTimestampValue(unit, storedUnit(unit, v), int64(values.Value(k)))
	}
	return values.(*array.Int64).Value(k)
}

// bytesAt returns a value in the form in which Parquet stores it as a byte array.
func bytesAt(values arrow.Array, k int) []byte {
	switch values := values.(type) {
	case *array.Dictionary:
		return bytesAt(values.Dictionary(), values.GetValueIndex(k))
	case *array.Binary:
		return values.Value(k)
	case *array.FixedSizeBinary:
		return values.Value(k)
	case *array.Decimal128:
		whole := binary.BigEndian.AppendUint64(nil, uint64(values.Value(k).HighBits()))
		whole = binary.BigEndian.AppendUint64(whole, values.Value(k).LowBits())
		return whole[len(whole)-fixedLength(values.DataType()):]
	}
	return []byte(values.ValueStr(k))
}
