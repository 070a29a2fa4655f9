package logtest

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
)

// Column is a test column of one Arrow type.
type Column struct {
	Name  string
	Type  arrow.DataType
	JSON  string   // the values, in Arrow's JSON form
	Texts []string // the expected text of each value
}

// Typed returns a test column for each of the common Arrow types.
func Typed() []Column {
	stamp := func(u arrow.TimeUnit, zone string) arrow.DataType {
		return &arrow.TimestampType{Unit: u, TimeZone: zone}
	}
	return []Column{
		{"bool", arrow.FixedWidthTypes.Boolean, `[true,null,false]`, []string{"true", "", "false"}},
		{"int8", arrow.PrimitiveTypes.Int8, `[-128,null,127]`, []string{"-128", "", "127"}},
		{"int16", arrow.PrimitiveTypes.Int16, `[-32768,null,7]`, []string{"-32768", "", "7"}},
		{"int32", arrow.PrimitiveTypes.Int32, `[-2147483648,null,0]`, []string{"-2147483648", "", "0"}},
		{"int64", arrow.PrimitiveTypes.Int64, `["-9223372036854775808",null,"9223372036854775807"]`, []string{"-9223372036854775808", "", "9223372036854775807"}},
		{"uint8", arrow.PrimitiveTypes.Uint8, `[255,null,1]`, []string{"255", "", "1"}},
		{"uint16", arrow.PrimitiveTypes.Uint16, `[65535,null,1]`, []string{"65535", "", "1"}},
		{"uint32", arrow.PrimitiveTypes.Uint32, `[4294967295,null,1]`, []string{"4294967295", "", "1"}},
		{"uint64", arrow.PrimitiveTypes.Uint64, `["18446744073709551615",null,"1"]`, []string{"18446744073709551615", "", "1"}},
		{"float32", arrow.PrimitiveTypes.Float32, `[0.1,null,16777216]`, []string{"0.1", "", "16777216"}},
		{"float64", arrow.PrimitiveTypes.Float64, `[-2.5,null,3]`, []string{"-2.5", "", "3"}},
		{"string", arrow.BinaryTypes.String, `["é",null,""]`, []string{"é", "", ""}},
		{"large", arrow.BinaryTypes.LargeString, `["x y",null,"z"]`, []string{"x y", "", "z"}},
		{"binary", arrow.BinaryTypes.Binary, `["YWI=",null,"Yw=="]`, []string{"ab", "", "c"}},
		{"fixed", &arrow.FixedSizeBinaryType{ByteWidth: 2}, `["YWI=",null,"Y2Q="]`, []string{"ab", "", "cd"}},
		{"date32", arrow.FixedWidthTypes.Date32, `["2026-11-01",null,"1969-12-31"]`, []string{"2026-11-01", "", "1969-12-31"}},
		{"date64", arrow.FixedWidthTypes.Date64, `["2026-11-01",null,"1969-12-31"]`, []string{"2026-11-01", "", "1969-12-31"}},
		{"s", stamp(arrow.Second, "UTC"), `["2026-11-01 02:03:04",null,"1969-12-31 23:59:59"]`, []string{"2026-11-01T02:03:04Z", "", "1969-12-31T23:59:59Z"}},
		{"ms", stamp(arrow.Millisecond, ""), `["2026-11-01 02:03:04.5",null,"1969-12-31"]`, []string{"2026-11-01T02:03:04.5Z", "", "1969-12-31T00:00:00Z"}},
		{"us", stamp(arrow.Microsecond, "Asia/Tokyo"), `["2026-11-01 02:03:04.000005",null,"1969-12-31"]`, []string{"2026-11-01T02:03:04.000005Z", "", "1969-12-31T00:00:00Z"}},
		{"ns", stamp(arrow.Nanosecond, "UTC"), `["2026-11-01 02:03:04.000005999",null,"1969-12-31 23:59:59.999999999"]`, []string{"2026-11-01T02:03:04.000005Z", "", "1969-12-31T23:59:59.999999Z"}},
		{"decimal", &arrow.Decimal128Type{Precision: 38, Scale: 3}, `["-1.250",null,"12.000"]`, []string{"-1.25", "", "12"}},
		{"decimal9", &arrow.Decimal128Type{Precision: 9, Scale: 2}, `["0.05",null,"-0.50"]`, []string{"0.05", "", "-0.5"}},
		{"decimal18", &arrow.Decimal128Type{Precision: 18, Scale: 0}, `["7",null,"-123456789012345678"]`, []string{"7", "", "-123456789012345678"}},
		{"struct.x", arrow.PrimitiveTypes.Int64, `[{"x":5},{"x":null},null]`, []string{"5", "", ""}},
		{"dictionary", &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int8, ValueType: arrow.BinaryTypes.String}, `["a",null,"b"]`, []string{"a", "", "b"}},
	}
}

// TypedRecord returns a record with the columns of Typed.
func TypedRecord(t testing.TB) arrow.Record {
	t.Helper()
	var fields []arrow.Field
	var columns []arrow.Array
	for _, c := range Typed() {
		name := c.Name
		kind := c.Type
		if outer, inner, ok := strings.Cut(name, "."); ok {
			name = outer
			kind = arrow.StructOf(arrow.Field{Name: inner, Type: kind, Nullable: true})
		}
		values, _, err := array.FromJSON(memory.DefaultAllocator, kind, strings.NewReader(c.JSON))
		if err != nil {
			t.Fatal(c.Name, err)
		}
		fields = append(fields, arrow.Field{Name: name, Type: kind, Nullable: true})
		columns = append(columns, values)
	}
	return array.NewRecord(arrow.NewSchema(fields, nil), columns, 3)
}
