package kafka

import (
	"math/big"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/avro"

	"cohort/dataplane/format/jsonrow"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

const avroMismatch = "the value does not match its schema in the registry"

// localTime is a time without a zone. Its UTC fields hold the wall-clock time.
type localTime time.Time

// localTimes returns options that decode times without a zone to localTime, and Kafka Connect's numeric dates and times
// to text. Datasets that were first extracted below feature level 10 do not use these options. They read times without
// a zone as UTC, and Kafka Connect's dates and times as plain numbers.
func localTimes() []avro.SchemaOpt {
	return []avro.SchemaOpt{avro.CustomType{AvroType: "long", Decode: decodeLong}, avro.CustomType{AvroType: "int", Decode: decodeInt}}
}

// decodeLong decodes an Avro long. It must also handle ordinary timestamps, because a CustomType replaces the library's
// handling of logical types.
func decodeLong(v any, node *avro.SchemaNode) (any, error) {
	n, ok := v.(int64)
	if !ok {
		return nil, avro.ErrSkipCustomType
	}
	var at time.Time
	kind, isLocal := strings.CutPrefix(node.LogicalType, "local-")
	switch kind {
	case "timestamp-millis":
		at = time.UnixMilli(n)
	case "timestamp-micros":
		at = time.UnixMicro(n)
	case "timestamp-nanos":
		at = time.Unix(0, n)
	default:
		return connectTime(n, v, node), nil
	}
	if isLocal {
		return localTime(at), nil
	}
	return at, nil
}

func decodeInt(v any, node *avro.SchemaNode) (any, error) {
	n, ok := v.(int32)
	if !ok || node.LogicalType != "" {
		return nil, avro.ErrSkipCustomType
	}
	return connectTime(int64(n), v, node), nil
}

// connectTime returns n as text if its Kafka Connect type is a date or time. Otherwise it returns v.
func connectTime(n int64, v any, node *avro.SchemaNode) any {
	name, _ := node.Props["connect.name"].(string)
	if text, ok := jsonrow.ConnectTime(name, n); ok {
		return text
	}
	return v
}

// avroOptions returns options that decode dates as 2006-01-02 and times of day as numbers.
func avroOptions() []avro.SchemaOpt {
	return []avro.SchemaOpt{
		avro.WithLaxNames(nil),
		avro.CustomType{LogicalType: "time-millis"},
		avro.CustomType{LogicalType: "time-micros"},
		avro.CustomType{LogicalType: "date", AvroType: "int", Decode: func(v any, _ *avro.SchemaNode) (any, error) {
			days, ok := v.(int32)
			if !ok {
				return nil, avro.ErrSkipCustomType
			}
			return time.Unix(int64(days)*value.SecondsPerDay, 0).UTC().Format(time.DateOnly), nil
		}},
	}
}

// avroValues extracts the values of the named columns from an Avro record, by the same rules as for JSON objects.
func avroValues(names [schema.NumFields]string, written *avro.Schema, raw []byte, v *schema.Values) *schema.Fault {
	*v = schema.Values{}
	var decoded any
	if rest, err := written.Decode(raw, &decoded); err != nil || len(rest) > 0 {
		return &schema.Fault{Text: avroMismatch} // omit err, because it may quote the record's data
	}
	record, ok := decoded.(map[string]any)
	if !ok {
		return &schema.Fault{Text: "the value is not an Avro record"}
	}
	var first *schema.Fault
	for f, name := range names {
		if name == "" {
			continue
		}
		value, depth := findField(record, name)
		v[f], ok = avroField(schema.Field(f), value)
		switch {
		case first != nil: // the remaining fields are read only for the filters
		case depth == 0 && !schema.IsOptional(schema.Field(f)):
			first = jsonrow.MissingFault(name, record)
		case !ok:
			first = jsonrow.CompositeFault(schema.Field(f), name)
		}
	}
	return first
}

// findField returns the field of a record that a column name refers to, and its nesting depth. The depth is 0 if there
// is no such field. A dotted name refers to a nested record. If several fields match, the least nested field wins.
func findField(record map[string]any, name string) (found any, depth int) {
	if value, ok := record[name]; ok {
		return value, 1
	}
	for at := range len(name) {
		if name[at] != '.' {
			continue
		}
		inner, _ := record[name[:at]].(map[string]any)
		if value, below := findField(inner, name[at+1:]); below > 0 && (depth == 0 || below+1 < depth) {
			found = value
			depth = below + 1
		}
	}
	return found, depth
}

// avroField returns the text of a field. ok is false unless the field is a single value or a list of skills.
func avroField(f schema.Field, decoded any) (text string, ok bool) {
	list, isList := decoded.([]any)
	if !isList || f != schema.FieldSkill {
		return avroText(decoded)
	}
	var all []string
	for _, element := range list {
		if element == nil {
			continue
		}
		if _, isBool := element.(bool); isBool {
			return "", false
		}
		text, ok = avroText(element)
		if !ok {
			return "", false
		}
		all = append(all, text)
	}
	return strings.Join(all, value.ListSeparator), true
}

// avroText returns a decoded value in the text form that schema.Values requires.
func avroText(decoded any) (text string, ok bool) {
	switch v := decoded.(type) {
	case nil:
		return "", true
	case string:
		return v, true
	case []byte:
		return string(v), true
	case bool:
		return strconv.FormatBool(v), true
	case int32:
		return strconv.FormatInt(int64(v), 10), true
	case int64:
		return strconv.FormatInt(v, 10), true
	case float32:
		return string(value.AppendFloat(nil, float64(v), 32)), true
	case float64:
		return string(value.AppendFloat(nil, v, 64)), true
	case time.Time:
		return string(value.AppendTime(nil, v)), true
	case localTime:
		return string(value.AppendLocalTime(nil, time.Time(v))), true
	case *big.Rat:
		digits, _ := v.FloatPrec() // exact: the denominator is a power of ten
		return v.FloatString(digits), true
	case [16]byte:
		return string(value.AppendUUID(nil, v[:])), true
	}
	return "", false
}
