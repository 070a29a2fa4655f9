package kafka

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"

	"cohort/dataplane/format/jsonrow"
)

// fieldPaths returns the dotted paths of the fields in a record's value, in any order. The value must be well formed.
func (v *valueReader) fieldPaths(ctx context.Context, record *kgo.Record) ([]string, error) {
	content := record.Value
	if v.registry == nil {
		return jsonPaths(string(content)), nil
	}
	header, _ := lastHeader(record, confluentHeader)
	id, hasSchema := parseSchemaID(header)
	if !hasSchema && len(content) >= registryHeader && content[0] == 0 {
		id, hasSchema = parseSchemaID(content)
		content = content[registryHeader:]
	}
	if !hasSchema {
		return jsonPaths(string(content)), nil
	}
	s, err := v.registry.schema(ctx, id)
	if err != nil {
		return nil, err
	}
	if s.avro == nil {
		return jsonPaths(string(content)), nil
	}
	var decoded any
	_, _ = s.avro.Decode(content, &decoded) // the value has been decoded before
	return appendAvroPaths(nil, "", decoded), nil
}

// jsonPaths returns the paths of a JSON value. The fields in a Kafka Connect envelope have a second path, with the prefix "payload.".
func jsonPaths(object string) []string {
	_, payload, isEnvelope := jsonrow.CutEnvelope(object)
	if !isEnvelope {
		return jsonrow.Paths(object)
	}
	var paths []string
	for _, path := range jsonrow.Paths(payload) {
		paths = append(paths, path, "payload."+path)
	}
	return paths
}

func appendAvroPaths(paths []string, prefix string, decoded any) []string {
	record, _ := decoded.(map[string]any)
	for name, field := range record {
		if path := prefix + name; len(path) <= jsonrow.MaxPath {
			paths = append(paths, path)
			paths = appendAvroPaths(paths, path+".", field)
		}
	}
	return paths
}
