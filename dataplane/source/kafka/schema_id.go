package kafka

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"cohort/dataplane"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// Record headers that identify the schema of a value. If a record has such a header, its value has no schema ID prefix.
const (
	confluentHeader = "__value_schema_id"
	apicurioHeaders = "apicurio.value." // prefix of several headers, such as apicurio.value.globalId
)

// schemaID identifies a schema of the registry by its GUID or, if that is empty, by its number.
type schemaID struct {
	number uint32
	guid   string
}

func (id schemaID) String() string {
	if id.guid != "" {
		return id.guid
	}
	return strconv.FormatUint(uint64(id.number), 10)
}

// request asks a registry for the schema.
func (id schemaID) request(ctx context.Context, registry *sr.Client) (sr.Schema, error) {
	if id.guid == "" {
		return registry.SchemaByID(ctx, int(id.number))
	}
	found, err := registry.SchemaByGUID(ctx, id.guid)
	return found.Schema, err
}

// parseSchemaID parses the value of the confluentHeader record header: the byte 0 and a big-endian number, or the byte
// 1 and a GUID. It ignores the additional bytes that Protobuf serializers append.
func parseSchemaID(header []byte) (id schemaID, ok bool) {
	const guidHeader = 1 + 16
	switch {
	case len(header) >= registryHeader && header[0] == 0:
		return schemaID{number: binary.BigEndian.Uint32(header[1:])}, true
	case len(header) >= guidHeader && header[0] == 1:
		return schemaID{guid: string(value.AppendUUID(nil, header[1:guidHeader]))}, true
	}
	return id, false
}

// readRecordValue extracts the columns that are fields of the record's value. The value's schema may be identified in a
// record header.
func (v *valueReader) readRecordValue(ctx context.Context, record *kgo.Record, out *schema.Values) (*schema.Fault, error) {
	if v.rules.Before(schema.CheckedRules) {
		return v.readValue(ctx, record.Value, out)
	}
	header, _ := lastHeader(record, confluentHeader)
	if id, ok := parseSchemaID(header); ok && v.registry != nil {
		if len(record.Value) > dataplane.MaxLine {
			return oversizedFault(record.Value), nil
		}
		return v.readBySchema(ctx, id, record.Value, out)
	}
	fault, err := v.readValue(ctx, record.Value, out)
	if fault != nil {
		if text := v.explainHeaders(record); text != "" && !json.Valid(record.Value) {
			fault = &schema.Fault{Text: text}
		}
	}
	return fault, err
}

// explainHeaders returns why the schema identified in a record's headers cannot be used, or "" if the headers identify
// no schema.
func (v *valueReader) explainHeaders(record *kgo.Record) string {
	_, confluent := lastHeader(record, confluentHeader)
	switch {
	case confluent && v.registry == nil:
		return "the record header " + confluentHeader + " names the value's schema: set source.kafka.registry"
	case confluent:
		return "the record header " + confluentHeader + " has no schema ID in Confluent's format: check the producer's serializer"
	case slices.ContainsFunc(record.Headers, func(h kgo.RecordHeader) bool { return strings.HasPrefix(h.Key, apicurioHeaders) }):
		return "the value's schema ID is in a record header of Apicurio, which is not supported: " +
			"configure the producer to write Confluent's format, with apicurio.registry.headers.enabled=false and 4-byte IDs"
	}
	return ""
}

// lastHeader returns the value of a record's last header with a name.
func lastHeader(record *kgo.Record, name string) (raw []byte, found bool) {
	for _, h := range record.Headers {
		if h.Key == name {
			raw = h.Value
			found = true
		}
	}
	return raw, found
}
