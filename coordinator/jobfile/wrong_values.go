package jobfile

import (
	"reflect"
	"slices"

	"go.yaml.in/yaml/v3"
)

// wrongKey is the key that takes one value or a list. The first value is Correct.Wrong, and the others are Correct.AlsoWrong.
const wrongKey = "data.columns.correct.wrong"

// wrongValues returns the values that mark an incorrect answer.
func wrongValues(c Correct) []string { return slices.Concat([]string{c.Wrong}, c.AlsoWrong) }

// decodeWrongValues decodes the value of wrongKey, which is one value or a list.
func (d *decoder) decodeWrongValues(n *yaml.Node, c *Correct) {
	if n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	if n.Kind != yaml.SequenceNode {
		d.decodeValue(n, reflect.ValueOf(&c.Wrong).Elem(), wrongKey)
		return
	}
	var values []string
	d.decodeList(n, reflect.ValueOf(&values).Elem(), wrongKey)
	if len(values) == 0 || slices.Contains(values, "") {
		d.errorAt(wrongKey, "must list at least one value, and no empty value")
		d.bad[wrongKey] = true
		return
	}
	c.Wrong = values[0]
	c.AlsoWrong = append([]string(nil), values[1:]...)
}

// writeWrongValues writes wrongKey as a list into an encoded data section, if c has several such values.
func writeWrongValues(data *yaml.Node, c Correct) error {
	if len(c.AlsoWrong) == 0 {
		return nil
	}
	return fieldAt(data, "columns", "correct", "wrong").Encode(wrongValues(c)) //nolint:wrapcheck // the callers wrap it
}

// joinWrongValues gives wrongKey all of its values in flattened settings, because job files have no key also_wrong.
func joinWrongValues(settings map[string]any) {
	const othersKey = "data.columns.correct.also_wrong"
	if others, ok := settings[othersKey].([]any); ok {
		settings[wrongKey] = slices.Concat([]any{settings[wrongKey]}, others)
		delete(settings, othersKey)
	}
}
