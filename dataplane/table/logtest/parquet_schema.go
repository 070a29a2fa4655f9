package logtest

import (
	"bytes"
	"encoding/base64"
	"math"
	"strconv"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/metadata"
	"github.com/apache/arrow/go/v17/parquet/schema"
)

// noFieldID is the library's value for a column without a field ID.
const noFieldID = -1

// fileMetadata returns the schema's metadata, and the schema itself in the form in which Arrow's writers store it.
func fileMetadata(t testing.TB, s *arrow.Schema) metadata.KeyValueMetadata {
	t.Helper()
	var pairs metadata.KeyValueMetadata
	for k, key := range s.Metadata().Keys() {
		failOnError(t, pairs.Append(key, s.Metadata().Values()[k]))
	}
	var encoded bytes.Buffer
	failOnError(t, ipc.NewWriter(&encoded, ipc.WithSchema(s)).Close())
	failOnError(t, pairs.Append("ARROW:schema", base64.StdEncoding.EncodeToString(encoded.Bytes())))
	return pairs
}

// groupNode returns the Parquet schema of a record or a struct.
func groupNode(t testing.TB, name string, repetition parquet.Repetition, fields []arrow.Field, v parquet.Version) *schema.GroupNode {
	t.Helper()
	var children schema.FieldList
	for _, f := range fields {
		children = append(children, fieldNode(t, f, v))
	}
	return schema.MustGroup(schema.NewGroupNode(name, repetition, children, noFieldID))
}

// fieldNode returns the Parquet schema of a field.
func fieldNode(t testing.TB, f arrow.Field, v parquet.Version) schema.Node {
	t.Helper()
	repetition := parquet.Repetitions.Required
	if f.Nullable {
		repetition = parquet.Repetitions.Optional
	}
	switch kind := f.Type.(type) {
	case *arrow.StructType:
		return groupNode(t, f.Name, repetition, kind.Fields(), v)
	case *arrow.ListType:
		return schema.Must(schema.ListOfWithName(f.Name, fieldNode(t, kind.ElemField(), v), repetition, noFieldID))
	case *arrow.DictionaryType:
		f.Type = kind.ValueType
	}
	id := int64(noFieldID)
	if text, ok := f.Metadata.GetValue("PARQUET:field_id"); ok {
		var err error
		id, err = strconv.ParseInt(text, 10, 32)
		failOnError(t, err)
	}
	physical, logical := columnType(t, f.Type, v)
	return schema.Must(schema.NewPrimitiveNodeLogical(f.Name, repetition, logical, physical, fixedLength(f.Type), int32(id)))
}

// columnType returns the Parquet types in which Arrow's writers store a type.
func columnType(t testing.TB, kind arrow.DataType, v parquet.Version) (parquet.Type, schema.LogicalType) {
	t.Helper()
	units := map[arrow.TimeUnit]schema.TimeUnitType{
		arrow.Millisecond: schema.TimeUnitMillis, arrow.Microsecond: schema.TimeUnitMicros, arrow.Nanosecond: schema.TimeUnitNanos,
	}
	switch kind := kind.(type) {
	case *arrow.BooleanType:
		return parquet.Types.Boolean, schema.NoLogicalType{}
	case *arrow.Int8Type, *arrow.Int16Type, *arrow.Int32Type, *arrow.Uint8Type, *arrow.Uint16Type, *arrow.Uint32Type:
		bits := kind.(arrow.FixedWidthDataType).BitWidth()
		return parquet.Types.Int32, schema.NewIntLogicalType(int8(bits), arrow.IsSignedInteger(kind.ID()))
	case *arrow.Int64Type, *arrow.Uint64Type:
		return parquet.Types.Int64, schema.NewIntLogicalType(64, arrow.IsSignedInteger(kind.ID()))
	case *arrow.Float32Type:
		return parquet.Types.Float, schema.NoLogicalType{}
	case *arrow.Float64Type:
		return parquet.Types.Double, schema.NoLogicalType{}
	case *arrow.StringType, *arrow.LargeStringType:
		return parquet.Types.ByteArray, schema.StringLogicalType{}
	case *arrow.BinaryType:
		return parquet.Types.ByteArray, schema.NoLogicalType{}
	case *arrow.FixedSizeBinaryType:
		return parquet.Types.FixedLenByteArray, schema.NoLogicalType{}
	case *arrow.Decimal128Type:
		return parquet.Types.FixedLenByteArray, schema.NewDecimalLogicalType(kind.Precision, kind.Scale)
	case *arrow.Date32Type, *arrow.Date64Type:
		return parquet.Types.Int32, schema.DateLogicalType{}
	case *arrow.Time64Type:
		return parquet.Types.Int64, schema.NewTimeLogicalType(true, units[kind.Unit])
	case *arrow.TimestampType:
		return parquet.Types.Int64, schema.NewTimestampLogicalTypeForce(kind.TimeZone != "", units[storedUnit(kind.Unit, v)])
	}
	t.Fatalf("cannot write the type %s to Parquet: add it to columnType, and to integerAt or bytesAt", kind)
	return parquet.Types.Undefined, nil
}

// storedUnit returns the unit in which a file stores timestamps. Parquet has no seconds, and has nanoseconds since version 2.6.
func storedUnit(unit arrow.TimeUnit, v parquet.Version) arrow.TimeUnit {
	switch {
	case unit == arrow.Second:
		return arrow.Millisecond
	case unit == arrow.Nanosecond && v < parquet.V2_6:
		return arrow.Microsecond
	}
	return unit
}

// fixedLength returns the bytes per value of a type that is stored as a fixed-length byte array, and otherwise -1.
func fixedLength(kind arrow.DataType) int {
	switch kind := kind.(type) {
	case *arrow.FixedSizeBinaryType:
		return kind.ByteWidth
	case *arrow.Decimal128Type:
		bits := float64(kind.Precision)*math.Log2(10) + 1 // the digits and the sign
		return int(math.Ceil(bits / 8))
	}
	return -1
}

func failOnError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
