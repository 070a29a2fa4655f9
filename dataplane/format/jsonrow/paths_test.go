package jsonrow_test

import (
	"encoding/json"
	"slices"
	"testing"
	"unicode/utf8"

	"cohort/dataplane/format/jsonrow"
)

func FuzzPaths(f *testing.F) {
	for _, seed := range []string{` { "a" : { "b":1, "":{} } , "c\u0041":[{"d":2}], "e":null}`, `{"a":`, `{"a":1,`, `[1]`, ""} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got := jsonrow.Paths(text)
		var object map[string]any
		if len(text) > jsonrow.MaxDepth || !utf8.ValidString(text) || json.Unmarshal([]byte(text), &object) != nil {
			return
		}
		for _, want := range jsonrow.ObjectKeys(object) {
			if !slices.Contains(got, want) {
				t.Errorf("Paths(%q) = %q, want it to contain %q", text, got, want)
			}
		}
	})
}
