package parquet

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/arrow/float16"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/schema"

	"cohort/dataplane/table/value"
)

// valueText converts the values of a column to the text form that schema.Values requires.
type valueText struct {
	width     int                                 // bytes per value; 0 for variable-length values
	appendInt func(buf []byte, v int64) []byte    // converts an integer; nil for non-integer columns
	appendRaw func(buf []byte, raw []byte) []byte // converts the bytes of a value
}

// newValueText returns the conversion for a column's type, or an error if the type is not
// supported.
func newValueText(c *schema.Column, o Options) (valueText, error) {
	appendFloat := value.AppendFloat
	if o.Typed {
		appendFloat = value.AppendRounded
	}
	if d, ok := c.LogicalType().(*schema.DecimalLogicalType); ok && (d.Scale() < 0 || d.Scale() > maxScale) {
		return valueText{}, fmt.Errorf("the column's type is not supported: %v", c)
	}
	switch c.PhysicalType() {
	case parquet.Types.Boolean:
		return valueText{}, nil // booleans are read as a dictionary with two entries
	case parquet.Types.Int32:
		return integerText(c, 4, o.Typed), nil
	case parquet.Types.Int64:
		return integerText(c, 8, o.Typed), nil
	case parquet.Types.Int96:
		return valueText{width: 12, appendRaw: appendInt96}, nil
	case parquet.Types.Float:
		return valueText{width: 4, appendRaw: func(buf, raw []byte) []byte {
			return appendFloat(buf, float64(math.Float32frombits(binary.LittleEndian.Uint32(raw))), 32)
		}}, nil
	case parquet.Types.Double:
		return valueText{width: 8, appendRaw: func(buf, raw []byte) []byte {
			return appendFloat(buf, math.Float64frombits(binary.LittleEndian.Uint64(raw)), 64)
		}}, nil
	case parquet.Types.ByteArray:
		return bytesText(c, 0, o.Binary), nil
	case parquet.Types.FixedLenByteArray:
		if c.TypeLength() > 0 {
			return bytesText(c, c.TypeLength(), o.Binary), nil
		}
	}
	return valueText{}, fmt.Errorf("the column's type is not supported: %v", c)
}

const (
	maxScale        = 1 << 10
	maxDecimalBytes = 1 << 10
)

// integerText returns the conversion for little-endian integers of 4 or 8 bytes.
func integerText(c *schema.Column, width int, typed bool) valueText {
	whole := func(buf []byte, v int64) []byte { return strconv.AppendInt(buf, v, 10) }
	switch kind := c.LogicalType().(type) {
	case schema.DateLogicalType:
		whole = func(buf []byte, v int64) []byte {
			return time.Unix(v*value.SecondsPerDay, 0).UTC().AppendFormat(buf, time.DateOnly)
		}
	case *schema.TimestampLogicalType:
		appendTime := value.AppendTime
		if typed && !kind.IsAdjustedToUTC() {
			appendTime = value.AppendLocalTime
		}
		whole = timestampText(kind.TimeUnit(), appendTime)
	case *schema.TimeLogicalType:
		since := timestampText(kind.TimeUnit(), value.AppendTime)
		whole = func(buf []byte, v int64) []byte { // omit the date, so that a time of day is not mistaken for a timestamp
			return append(buf, strings.TrimSuffix(strings.TrimPrefix(string(since(nil, v)), "1970-01-01T"), "Z")...)
		}
	case *schema.DecimalLogicalType:
		whole = func(buf []byte, v int64) []byte { return value.AppendDecimal(buf, big.NewInt(v), int(kind.Scale())) }
	case *schema.IntLogicalType:
		if !kind.IsSigned() {
			mask := uint64(math.MaxUint64) >> (64 - 8*width)
			whole = func(buf []byte, v int64) []byte { return strconv.AppendUint(buf, uint64(v)&mask, 10) }
		}
	}
	t := valueText{width: width, appendInt: whole, appendRaw: func(buf, raw []byte) []byte { return whole(buf, int64(binary.LittleEndian.Uint64(raw))) }}
	if width == 4 {
		t.appendRaw = func(buf, raw []byte) []byte { return whole(buf, int64(int32(binary.LittleEndian.Uint32(raw)))) }
	}
	return t
}

// bytesText returns the conversion for byte arrays.
func bytesText(c *schema.Column, width int, untypedAsHex bool) valueText {
	t := valueText{width: width, appendRaw: func(buf, raw []byte) []byte { return append(buf, raw...) }}
	switch kind := c.LogicalType().(type) {
	case *schema.DecimalLogicalType:
		t.appendRaw = func(buf, raw []byte) []byte {
			if len(raw) > maxDecimalBytes {
				return hex.AppendEncode(buf, raw) // only a corrupt file has a decimal this long
			}
			return value.AppendDecimal(buf, value.TwosComplement(raw), int(kind.Scale()))
		}
	case schema.NoLogicalType:
		if untypedAsHex {
			t.appendRaw = appendUntyped
		}
	case schema.UUIDLogicalType:
		t.appendRaw = value.AppendUUID
	case schema.Float16LogicalType:
		t.appendRaw = func(buf, raw []byte) []byte {
			return value.AppendFloat(buf, float64(float16.FromLEBytes(raw).Float32()), 32)
		}
	}
	return t
}

// appendUntyped appends bytes that have no logical type. Impala and older writers store strings this way, so text is
// kept unchanged. Other values become hexadecimal, and 16-byte values are formatted as UUIDs, as in Avro. Each value is
// classified on its own, so that an ID has the same text in every file.
func appendUntyped(buf, raw []byte) []byte {
	isBinary := func(r rune) bool { return r < ' ' && !unicode.IsSpace(r) }
	switch {
	case utf8.Valid(raw) && !bytes.ContainsFunc(raw, isBinary):
		return append(buf, raw...)
	case len(raw) == 16:
		return value.AppendUUID(buf, raw)
	}
	return hex.AppendEncode(append(buf, "0x"...), raw) // without the prefix, 01e2 would look like a number
}

// timestampText returns a function that appends a number of time units as a time.
func timestampText(unit schema.TimeUnitType, appendTime func([]byte, time.Time) []byte) func(buf []byte, v int64) []byte {
	switch unit {
	case schema.TimeUnitMillis:
		return func(buf []byte, v int64) []byte { return appendTime(buf, time.UnixMilli(v)) }
	case schema.TimeUnitNanos:
		return func(buf []byte, v int64) []byte { return appendTime(buf, time.Unix(0, v)) }
	default:
		return func(buf []byte, v int64) []byte { return appendTime(buf, time.UnixMicro(v)) }
	}
}

// appendInt96 appends a time in the old format of Spark and Hive: nanoseconds of the day, then the
// Julian day.
func appendInt96(buf, raw []byte) []byte {
	const epoch = 2_440_588 // Julian day of 1970-01-01
	day := int64(binary.LittleEndian.Uint32(raw[8:])) - epoch
	return value.AppendTime(buf, time.Unix(day*value.SecondsPerDay, int64(binary.LittleEndian.Uint64(raw))))
}
