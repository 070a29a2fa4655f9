package kafka

import (
	"encoding/json"
	"testing"

	"cohort/dataplane/format/jsonrow"
)

func FuzzIsJSONDeletion(f *testing.F) {
	f.Add(`{"before":{"id":1},"after":null,"op":"d"}`)
	f.Add(`{"schema":null,"payload":{"__deleted":"true"}}`)
	f.Add(`{"op":["d"],"source":{},"__deleted":{"true":1}}`)
	f.Fuzz(func(t *testing.T, value string) {
		isJSONDeletion([]byte(value)) // must not panic
		var event map[string]any
		_ = json.Unmarshal([]byte(value), &event)
		normal, _ := json.Marshal(event)
		if _, _, isWrapped := jsonrow.CutEnvelope(string(normal)); isWrapped {
			event, _ = event["payload"].(map[string]any)
		}
		if got, want := isJSONDeletion(normal), isDeleteEvent(event); got != want {
			t.Errorf("isJSONDeletion(%s) = %t, want %t", normal, got, want)
		}
	})
}
