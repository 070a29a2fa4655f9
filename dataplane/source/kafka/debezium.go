package kafka

import (
	"bytes"
	"encoding/json"

	"cohort/dataplane"
	"cohort/dataplane/format/jsonrow"
)

// isDeleteEvent reports whether a decoded value is Debezium's event for a deleted row or a truncated table.
func isDeleteEvent(event map[string]any) bool {
	if event["__deleted"] == "true" { // flattened by the transformation ExtractNewRecordState
		return true
	}
	_, hasSource := event["source"].(map[string]any)
	_, hasBefore := event["before"]
	deletes := event["op"] == "d" || event["op"] == "t"
	return deletes && (hasSource || hasBefore) && event["after"] == nil
}

// isDeletion reports whether a value with this schema is a delete event.
func (s valueSchema) isDeletion(value []byte) bool {
	if s.avro == nil {
		return isJSONDeletion(value)
	}
	// The search spares most values a second decoding. An Avro string begins with twice its length.
	if !containsAny(value, "\x02d", "\x02t", "\x08true") {
		return false
	}
	var decoded any
	rest, err := s.avro.Decode(value, &decoded)
	event, _ := decoded.(map[string]any)
	return err == nil && len(rest) == 0 && isDeleteEvent(event)
}

// isJSONDeletion reports whether a value is a delete event in JSON, with or without a Kafka Connect envelope.
func isJSONDeletion(value []byte) bool {
	if len(value) > dataplane.MaxLine || !mayBeJSONDeletion(value) {
		return false
	}
	if _, payload, ok := jsonrow.CutEnvelope(string(value)); ok {
		value = []byte(payload)
	}
	var event map[string]any
	err := json.Unmarshal(value, &event)
	return err == nil && isDeleteEvent(event)
}

// mayBeJSONDeletion spares most values a second decoding.
func mayBeJSONDeletion(value []byte) bool {
	if containsAny(value, `op"`) && containsAny(value, `"d"`, `"t"`) {
		return true
	}
	return containsAny(value, `__deleted"`) && containsAny(value, `"true"`)
}

func containsAny(value []byte, parts ...string) bool {
	for _, part := range parts {
		if bytes.Contains(value, []byte(part)) {
			return true
		}
	}
	return false
}
