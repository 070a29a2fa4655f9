package jobfile

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// Settings returns the specification's values by key, such as "train.epochs". A list is a single value. Numbers have
// the type json.Number, which preserves their digits.
func (s Spec) Settings() (map[string]any, error) {
	text, err := json.Marshal(s)
	if err != nil {
		return nil, fmt.Errorf("encode settings: %w", err)
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var sections map[string]any
	if err := d.Decode(&sections); err != nil {
		return nil, fmt.Errorf("decode settings: %w", err)
	}
	all := map[string]any{}
	addSettings(all, "", sections)
	joinWrongValues(all)
	return all, nil
}

// addSettings flattens a section into all, adding prefix to its keys.
func addSettings(all map[string]any, prefix string, section map[string]any) {
	for key, value := range section {
		if inner, ok := value.(map[string]any); ok {
			addSettings(all, prefix+key+".", inner)
			continue
		}
		all[prefix+key] = value
	}
}
