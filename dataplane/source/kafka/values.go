package kafka

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"cohort/dataplane"
	"cohort/dataplane/format/jsonrow"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// valueReader extracts the values of the mapped columns from the records of a topic. It is safe for concurrent use.
type valueReader struct {
	topic    string
	names    [schema.NumFields]string // column names for this topic
	inValue  [schema.NumFields]string // the columns that are fields of the record's value
	fields   *jsonrow.Fields          // extractor for inValue
	parts    []schema.Field           // the columns that come from the key, timestamp or headers
	registry *schemaRegistry          // nil if no registry is configured
	rules    decode.RecordRules

	readsChanges bool // see kafkaPlan.ReadsChanges
}

// withNames returns a copy of the reader that extracts the columns with exactly these names. Below feature level 10, Kafka Connect
// envelopes are treated as ordinary objects.
func (v *valueReader) withNames(names [schema.NumFields]string) *valueReader {
	named := *v
	named.names = names
	named.inValue = names
	named.parts = nil
	for f, name := range names {
		if settings.IsRecordPart(name) {
			named.inValue[f] = ""
			named.parts = append(named.parts, schema.Field(f))
		}
	}
	named.fields = jsonrow.NewConnectFields(named.inValue)
	if v.rules.Before(schema.TimeRules) {
		named.fields = jsonrow.NewFields(named.inValue)
	}
	return &named
}

// topicNames returns names with a topic's column overrides applied.
func topicNames(names [schema.NumFields]string, c settings.TopicColumns) [schema.NumFields]string {
	own := [schema.NumFields]string{
		schema.FieldStudent: c.Student, schema.FieldItem: c.Item, schema.FieldSkill: c.Skill, schema.FieldCorrect: c.Correct,
		schema.FieldTime: c.Time, schema.FieldID: c.ID, schema.FieldElapsed: c.Elapsed, schema.FieldOrder: c.Order,
	}
	for f, name := range own {
		if name != "" {
			names[f] = name
		}
	}
	return names
}

// read extracts the values of a record into row. A fault concerns only this record, whereas an error ends the read. After a
// fault, the row still has the values that could be read, because a filter may exclude the record.
func (v *valueReader) read(ctx context.Context, record *kgo.Record, row *kafkaRow) (err error) {
	if row.fault, err = v.readRecordValue(ctx, record, &row.values); err != nil {
		return err
	}
	if row.fault != nil && !row.fault.Missing {
		for f, name := range v.inValue {
			// A fault in a Kafka Connect envelope names its column without the prefix.
			row.unreadable[f] = row.fault.Column == "" || name == row.fault.Column || name == "payload."+row.fault.Column
		}
	}
	for _, f := range v.parts {
		text, fault := recordPart(record, v.names[f], schema.IsOptional(f))
		row.values[f] = text
		row.unreadable[f] = fault != nil && !fault.Missing
		row.fault = cmp.Or(row.fault, fault)
	}
	return nil
}

// registryHeader is the length of the prefix of a value that was written with a schema registry. The prefix is a zero
// byte followed by the big-endian schema id.
const registryHeader = 5

// readValue extracts the columns from a value that is plain JSON or begins with a schema ID.
func (v *valueReader) readValue(ctx context.Context, value []byte, out *schema.Values) (*schema.Fault, error) {
	switch {
	case v.readsChanges && isJSONDeletion(value):
		return &schema.Fault{Text: table.DeleteEvent}, nil
	case len(value) == 0 || value[0] != 0:
		return v.fields.Values(string(value), out), nil
	case v.registry == nil:
		return &schema.Fault{Text: "the value begins with a zero byte, like those of a schema registry: set source.kafka.registry"}, nil
	case len(value) < registryHeader:
		return &schema.Fault{Text: "the value begins with a zero byte, but no id of a schema follows"}, nil
	case len(value) > dataplane.MaxLine:
		return oversizedFault(value), nil
	}
	return v.readBySchema(ctx, schemaID{number: binary.BigEndian.Uint32(value[1:])}, value[registryHeader:], out)
}

func oversizedFault(value []byte) *schema.Fault {
	return &schema.Fault{Text: fmt.Sprintf("the value has %d bytes, more than %d", len(value), dataplane.MaxLine)}
}

// readBySchema extracts the columns from a value that was written with a registry schema.
func (v *valueReader) readBySchema(ctx context.Context, id schemaID, value []byte, out *schema.Values) (*schema.Fault, error) {
	s, err := v.registry.schema(ctx, id)
	switch {
	case err != nil:
		return nil, err
	case s.isUnsupported && !v.readsChanges:
		return nil, &dataplane.InputError{File: "kafka " + v.topic, Text: s.fault.Text}
	case s.fault != nil:
		return s.fault, nil
	case v.readsChanges && s.isDeletion(value):
		return &schema.Fault{Text: table.DeleteEvent}, nil
	case s.avro != nil:
		return avroValues(v.inValue, s.avro, value, out), nil
	case v.rules.Before(schema.CheckedRules):
		return v.fields.Values(string(value), out), nil
	}
	return v.fields.ValuesBySchema(s.json, string(value), out), nil
}

// recordPart returns a record's key, timestamp or header as text. name selects which. A missing key or timestamp gives
// "". A missing header gives "" if optional is true, and a fault otherwise.
func recordPart(record *kgo.Record, name string, optional bool) (string, *schema.Fault) {
	var raw []byte
	switch name {
	case settings.RecordTime:
		if record.Timestamp.UnixMilli() < 0 {
			return "", nil // the producer did not set a timestamp
		}
		return string(value.AppendTime(nil, record.Timestamp)), nil
	case settings.RecordKey:
		raw = record.Key
	default:
		var found bool
		raw, found = lastHeader(record, strings.TrimPrefix(name, settings.RecordHeader))
		if !found && !optional {
			return "", &schema.Fault{Column: name, Text: "the record has no such header", Missing: true}
		}
	}
	if bytes.IndexByte(raw, 0) >= 0 {
		return "", &schema.Fault{Column: name, Text: "holds a zero byte: only keys and headers that are texts are read"}
	}
	return string(raw), nil
}
