package jobfile

import (
	"reflect"

	"go.yaml.in/yaml/v3"

	"cohort/dataplane/settings"
)

const (
	firstTryKey = "data.columns.first_try"
	optionsKey  = "data.columns.options"
)

// isDetail reports whether a type holds either a column or a constant.
func isDetail(t reflect.Type) bool {
	return t == reflect.TypeFor[settings.FirstTry]() || t == reflect.TypeFor[settings.Options]()
}

// decodeDetail decodes the shorthand of first_try or options. A value of the constant's type is the constant, and any other
// value is a column.
func (d *decoder) decodeDetail(n *yaml.Node, v reflect.Value, path string) {
	constant := v.FieldByName("Value")
	isNumber := n.Tag == "!!int" || n.Tag == "!!float"
	if n.Tag == "!!bool" || (isNumber && constant.CanInt()) {
		d.decodeScalar(n, constant, path)
		return
	}
	v.FieldByName("Column").SetString(n.Value)
}

// checkDetails checks first_try and options.
func (d *decoder) checkDetails(c Columns) {
	const both = "has both a column and a value: remove one of them"
	if c.FirstTry.Column != "" && c.FirstTry.Value {
		d.errorAt(firstTryKey, both)
	}
	switch n := c.Options.Value; {
	case n == 0:
	case c.Options.Column != "":
		d.errorAt(optionsKey, both)
	case usesPositions(c) && !d.has(optionsKey+".value"):
		d.errorAt(optionsKey, "is ambiguous, because the other columns are positions: write {column: %d} or {value: %d}", n, n)
	default:
		d.between(optionsKey, float64(n), settings.MinOptions, settings.MaxOptions)
	}
}

// checkAttemptDetails rejects a column for first_try or options if the job reads only the attempt log.
func (d *decoder) checkAttemptDetails(c Columns) {
	const text = "names a column, but attempts have their own field for it: remove the key, or set a constant such as %s"
	if c.FirstTry.Column != "" {
		d.errorAt(firstTryKey, text, "true")
	}
	if c.Options.Column != "" {
		d.errorAt(optionsKey, text, "4")
	}
}
