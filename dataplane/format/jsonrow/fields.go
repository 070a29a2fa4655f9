// Package jsonrow extracts the mapped fields from JSON objects, including Kafka Connect messages.
package jsonrow

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/bits"
	"slices"
	"unicode/utf8"

	"cohort/dataplane"
	"cohort/dataplane/phrase"
	"cohort/dataplane/table/schema"
)

// Fields extracts the values of the mapped columns from JSON objects. It is safe for concurrent use.
//
// A column name is a key or a dotted path of nested keys. A key may itself contain dots. If several keys match, the
// least nested key wins. Among duplicate keys in one object, the last wins. Numbers keep their text, and null becomes
// an empty string. A list of skills is joined with value.ListSeparator.
type Fields struct {
	names   [schema.NumFields]string
	top     paths
	used    int            // names[used:] are all empty, so loops over the fields stop there
	Payload *PayloadFields // for objects in an envelope; nil unless created by NewConnectFields
	typed   *PayloadFields // for objects with a JSON Schema; see ValuesBySchema
	// HasKey is called when an object lacks a required column. It reports whether other objects have the column, in
	// which case the value is treated as missing. If HasKey is nil, every object must have all required columns.
	HasKey func(schema.Field) bool

	lenient [schema.NumFields]bool // see SetLenient
}

// SetLenient selects the fields whose value is empty if the key is missing, or if it holds an object or a list. Call it
// before Values.
func (x *Fields) SetLenient(fields [schema.NumFields]bool) {
	x.lenient = fields
	if x.Payload != nil {
		x.Payload.lenient = fields
	}
}

// paths tracks which column names still match while the parser descends into nested objects.
type paths struct {
	fields  fieldSet // the columns that can occur at this level
	matched int      // number of bytes of their names that the enclosing keys have matched
}

// fieldSet has a bit for each schema.Field.
type fieldSet uint64

// first returns the lowest field of a set that is not empty.
func (s fieldSet) first() schema.Field { return schema.Field(bits.TrailingZeros64(uint64(s))) }

// rest returns the set without its lowest field.
func (s fieldSet) rest() fieldSet { return s & (s - 1) }

// NewFields returns an extractor for the named columns.
func NewFields(names [schema.NumFields]string) *Fields {
	x := &Fields{names: names}
	for f, name := range names {
		if name != "" {
			x.top.fields |= 1 << f
			x.used = f + 1
		}
	}
	return x
}

// Values extracts the mapped values from the JSON object in value. The strings stored in v may share memory with value.
func (x *Fields) Values(value string, v *schema.Values) *schema.Fault {
	if len(value) <= dataplane.MaxLine && x.Payload != nil {
		if schema, payload, ok := CutEnvelope(value); ok {
			return x.Payload.Values(schema, payload, v)
		}
	}
	_, fault := x.extract(value, v)
	return fault
}

// extract extracts the mapped values from a JSON object. quoted reports which of them are JSON strings.
func (x *Fields) extract(value string, v *schema.Values) (quoted [schema.NumFields]bool, fault *schema.Fault) {
	*v = schema.Values{}
	if len(value) > dataplane.MaxLine {
		return quoted, &schema.Fault{Text: fmt.Sprintf("the value has %d bytes, more than %d", len(value), dataplane.MaxLine)}
	}
	if !utf8.ValidString(value) {
		return quoted, &schema.Fault{Text: "the value is not UTF-8"}
	}
	p := parser{s: value, x: x, out: v}
	p.skipSpace()
	if p.at == len(value) || value[p.at] != '{' {
		p.skip(0)
		if p.end() {
			return quoted, &schema.Fault{Text: "the value is not a JSON object"}
		}
		return quoted, p.fault()
	}
	p.object(1, &x.top)
	if !p.end() {
		return quoted, p.fault()
	}
	return p.quoted, p.checkFields()
}

// checkFields returns a fault if a required field is missing, or a value is an object or a list.
func (p *parser) checkFields() *schema.Fault {
	for f, name := range p.x.names[:p.x.used] {
		switch {
		case name == "":
		case p.x.lenient[f]:
			if p.composite[f] {
				p.out[f] = ""
			}
		case p.composite[f]:
			return p.explainObject(CompositeFault(schema.Field(f), name))
		case p.depth[f] == 0 && !schema.IsOptional(schema.Field(f)) && (p.x.HasKey == nil || !p.x.HasKey(schema.Field(f))):
			var object map[string]any
			_ = json.Unmarshal([]byte(p.s), &object) // the object has already been validated
			return MissingFault(name, object)
		}
	}
	return nil
}

// CompositeFault returns the fault for a column that holds an object or a list instead of a single value.
func CompositeFault(f schema.Field, name string) *schema.Fault {
	if f == schema.FieldSkill {
		return &schema.Fault{Column: name, Text: "holds an object, or a list of other values than texts and numbers"}
	}
	return &schema.Fault{Column: name, Text: "holds an object or a list, not one value"}
}

// MissingFault returns the fault for a column that is missing from an object.
func MissingFault(name string, object map[string]any) *schema.Fault {
	text := phrase.NoField.Format(name)
	if near := schema.NearestName(name, ObjectKeys(object)); near != "" {
		text += fmt.Sprintf("; did you mean %q?", near)
	}
	return &schema.Fault{Column: name, Text: text, Missing: true}
}

// ObjectKeys returns an object's keys, with nested keys as dotted paths. It omits keys of more than 100 bytes, and
// returns at most 100 keys.
func ObjectKeys(object map[string]any) []string {
	var all []string
	var walk func(prefix string, object map[string]any)
	walk = func(prefix string, object map[string]any) {
		for _, key := range slices.Sorted(maps.Keys(object)) {
			const maxKeys, maxKeyBytes = 100, 100
			if len(all) == maxKeys || len(prefix)+len(key) > maxKeyBytes {
				continue
			}
			all = append(all, prefix+key)
			if inner, ok := object[key].(map[string]any); ok {
				walk(prefix+key+".", inner)
			}
		}
	}
	walk("", object)
	return all
}

// follow matches an object's key against the column names, continuing from at. found has the columns whose name ends with
// this key, and into has the columns whose name continues inside the key's value.
func (x *Fields) follow(at *paths, key string) (into paths, found fieldSet) {
	end := at.matched + len(key)
	into.matched = end + 1
	for set := at.fields; set != 0; set = set.rest() {
		f := set.first()
		name := x.names[f]
		switch {
		case len(name) < end, key != "" && name[at.matched] != key[0]: // most names fail these cheap tests
		case len(name) == end && name[at.matched:] == key:
			found |= 1 << f
		case len(name) > end && name[end] == '.' && name[at.matched:end] == key:
			into.fields |= 1 << f
		}
	}
	return into, found
}
