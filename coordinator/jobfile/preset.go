package jobfile

import (
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"
)

// Presets returns the names of the public datasets whose layout is known, sorted.
func Presets() []string { return slices.Sorted(maps.Keys(presetsByName())) }

// Preset returns the data section for a public dataset.
func Preset(name string) (DataSpec, bool) {
	made, ok := presetsByName()[name]
	if !ok {
		return DataSpec{}, false
	}
	s := DefaultSpec().Data
	s.Columns = Columns{}
	made(&s)
	return s, true
}

// setPreset applies the preset that data.preset names. The section's other keys are decoded later and override the
// preset.
func (d *decoder) setPreset(root *yaml.Node, spec *Spec) {
	node := fieldAt(root, "data", "preset")
	if node == nil {
		return
	}
	s, ok := Preset(node.Value)
	if !ok {
		d.oneOf("data.preset", node.Value, Presets()...)
		return
	}
	spec.Data = s
}
