// Package fields flattens settings into field paths and values, and lists the fields that differ
// between two sets of settings.
package fields

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Difference is a field whose value differs between two sets of settings.
type Difference struct {
	Field string `json:"field"`
	A     string `json:"a"` // empty if the field is absent
	B     string `json:"b"`
}

// Of returns the fields of a value, keyed by their dotted JSON paths.
func Of(v any) map[string]string {
	all := map[string]string{}
	flattenFields("", v, all)
	return all
}

// OfYAML returns the fields of a YAML document, or nil if the text is not a YAML mapping.
func OfYAML(text string) map[string]string {
	var v map[string]any
	if yaml.Unmarshal([]byte(text), &v) != nil {
		return nil
	}
	return Of(v)
}

func flattenFields(path string, v any, into map[string]string) {
	text, err := json.Marshal(v)
	if err != nil {
		return // values that were decoded from JSON always encode
	}
	var object map[string]json.RawMessage
	if json.Unmarshal(text, &object) != nil {
		into[path] = strings.Trim(string(text), `"`)
		return
	}
	for name, value := range object {
		flattenFields(strings.TrimPrefix(path+"."+name, "."), value, into)
	}
}

// Compare returns the fields that differ, sorted by name.
func Compare(a, b map[string]string) []Difference {
	names := maps.Clone(a)
	found := []Difference{}
	if names == nil {
		names = map[string]string{}
	}
	maps.Copy(names, b)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if a[name] != b[name] {
			found = append(found, Difference{name, a[name], b[name]})
		}
	}
	return found
}
