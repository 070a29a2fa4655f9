package table

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"cohort/dataplane"
)

// An JSONFields takes the values of the mapped columns from JSON objects. A column's name is a key;
// a dot leads into a nested object, unless the key itself contains the dot. If several keys match,
// the one that is nested least counts, and of equal keys in an object the last. Numbers keep their
// text, and null is empty. A list of skills becomes one text, see ListSeparator. An extractor may be
// used by many goroutines.
type JSONFields struct {
	names   [NumFields]string
	top     paths
	used    int            // number of fields up to the last mapped field; paths are meaningless beyond it
	payload *payloadFields // of objects in an envelope, see NewConnectFields; nil: there are none
	// hasKey reports whether other objects have a required column that one lacks, so that its value is only
	// missing there; nil: each object must have it.
	hasKey func(Field) bool
}

// paths has, for each column, how many bytes of its name the keys of the enclosing objects have
// used up; −1: the column is not looked for.
type paths [NumFields]int

// NewJSONFields returns what takes the named columns from objects.
func NewJSONFields(names [NumFields]string) *JSONFields {
	x := &JSONFields{names: names}
	for f, name := range names {
		if name == "" {
			x.top[f] = -1
		} else {
			x.used = f + 1
		}
	}
	return x
}

// IsOptional reports whether a field may be missing.
func IsOptional(f Field) bool {
	return f == FieldItem || f == FieldID || f == FieldElapsed || f == FieldOrder || f == FieldUpdated || f == FieldTogether || f >= FieldGroup
}

// Values extracts the values of a JSON object. They share the memory of value.
func (x *JSONFields) Values(value string, v *Values) *Fault {
	if len(value) <= dataplane.MaxLine && x.payload != nil {
		if schema, payload, ok := cutEnvelope(value); ok {
			return x.payload.Values(schema, payload, v)
		}
	}
	_, fault := x.extract(value, v)
	return fault
}

// extract extracts the values of a JSON object. quoted says which of them are strings.
func (x *JSONFields) extract(value string, v *Values) (quoted [NumFields]bool, fault *Fault) {
	*v = Values{}
	if len(value) > dataplane.MaxLine {
		return quoted, &Fault{Text: fmt.Sprintf("the value has %d bytes, more than %d", len(value), dataplane.MaxLine)}
	}
	if !utf8.ValidString(value) {
		return quoted, &Fault{Text: "the value is not UTF-8"}
	}
	p := parser{s: value, x: x, out: v}
	p.skipSpace()
	if p.at == len(value) || value[p.at] != '{' {
		if p.skip(0); p.end() {
			return quoted, &Fault{Text: "the value is not a JSON object"}
		}
		return quoted, p.fault()
	}
	if p.object(1, &x.top); !p.end() {
		return quoted, p.fault()
	}
	return p.quoted, p.checkFields()
}

// checkFields returns a fault if a required field is missing, or a value is an object or a list.
func (p *parser) checkFields() *Fault {
	for f, name := range p.x.names[:p.x.used] {
		switch {
		case name == "":
		case p.composite[f]:
			return p.explainObject(CompositeFault(Field(f), name))
		case p.depth[f] == 0 && !IsOptional(Field(f)) && (p.x.hasKey == nil || !p.x.hasKey(Field(f))):
			var object map[string]any
			_ = json.Unmarshal([]byte(p.s), &object) // has been parsed before
			return MissingFault(name, object)
		}
	}
	return nil
}

// CompositeFault returns the fault of a column that does not hold one value.
func CompositeFault(f Field, name string) *Fault {
	if f == FieldSkill {
		return &Fault{Column: name, Text: "holds an object, or a list of other values than texts and numbers"}
	}
	return &Fault{Column: name, Text: "holds an object or a list, not one value"}
}

// MissingFault returns the fault of a column that an object lacks.
func MissingFault(name string, object map[string]any) *Fault {
	text := fmt.Sprintf("no field %q", name)
	if near := NearestName(name, objectKeys(object)); near != "" {
		text += fmt.Sprintf("; did you mean %q?", near)
	}
	return &Fault{Column: name, Text: text}
}

// objectKeys returns an object's keys, and those of nested objects after a dot, for a suggestion in
// an error. It leaves out very long keys, and ends after a hundred.
func objectKeys(object map[string]any) []string {
	var all []string
	var walk func(prefix string, object map[string]any)
	walk = func(prefix string, object map[string]any) {
		for _, key := range slices.Sorted(maps.Keys(object)) {
			const most, longest = 100, 100
			if len(all) == most || len(prefix)+len(key) > longest {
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

// follow follows a key. found says which columns the key completes, into how far the others have
// come inside the key's value, and deeper whether any column continues there.
func (x *JSONFields) follow(at *paths, key string) (into paths, deeper bool, found [NumFields]bool) {
	for f, used := range at[:x.used] {
		into[f] = -1
		if used < 0 {
			continue
		}
		rest, ok := strings.CutPrefix(x.names[f][used:], key)
		switch {
		case !ok:
		case rest == "":
			found[f] = true
		case rest[0] == '.':
			into[f], deeper = used+len(key)+1, true
		}
	}
	return into, deeper, found
}
