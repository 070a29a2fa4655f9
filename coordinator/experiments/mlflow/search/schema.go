// Package search parses and evaluates MLflow's filter and order-by expressions, such as
// "metrics.auc > 0.7 AND params.`model.kind` = 'rekt'". It is independent of the entity being
// searched: a Schema declares the fields, and a Record supplies their values.
package search

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Kind is a kind of field.
type Kind string

// The kinds of fields.
const (
	Attribute Kind = "attributes"
	Metric    Kind = "metrics"
	Param     Kind = "params"
	Tag       Kind = "tags"
	Dataset   Kind = "datasets"
)

// kindNames maps every accepted field prefix to its Kind.
var kindNames = map[string]Kind{ //nolint:gochecknoglobals // read only
	"attribute": Attribute, "attributes": Attribute, "attr": Attribute, "run": Attribute, "metric": Metric, "metrics": Metric,
	"param": Param, "params": Param, "parameter": Param, "parameters": Param, "tag": Tag, "tags": Tag, "dataset": Dataset, "datasets": Dataset,
}

// Field identifies a field of a record.
type Field struct {
	Kind Kind
	Key  string
}

// Value is the value of a field. Metrics and numeric attributes use Number, and all other fields use Text.
type Value struct {
	Text   string
	Number float64
	// Next links the values of a multi-valued field, such as the datasets of a run. A condition matches if it holds for
	// any of them.
	Next *Value
}

// Record is a searchable item.
type Record interface {
	// Lookup returns the value of a field, or false if the record lacks it. Aliases of attributes are already resolved.
	Lookup(f Field) (Value, bool)
}

// Schema says which fields the records of an entity have.
type Schema struct {
	Kinds   []Kind            // supported kinds other than Attribute
	Texts   []string          // names of the string attributes
	Numbers []string          // names of the numeric attributes
	Aliases map[string]string // alternative names of attributes
	Ties    []string          // order-by clauses that break ties
}

// field resolves a name such as "tags.team" or "status" to a field, and reports whether the field is numeric.
func (s Schema) field(name string) (f Field, numeric bool, err error) {
	f = Field{Kind: Attribute, Key: name}
	if prefix, key, ok := strings.Cut(name, "."); ok {
		f = Field{Kind: kindNames[trimQuotes(prefix)], Key: key}
		if f.Kind != Attribute && !slices.Contains(s.Kinds, f.Kind) {
			return f, false, fmt.Errorf("%s is not a field type; known: %v", prefix, append([]Kind{Attribute}, s.Kinds...))
		}
	}
	f.Key = trimQuotes(f.Key)
	switch f.Kind {
	case Attribute:
		if own, ok := s.Aliases[f.Key]; ok {
			f.Key = own
		}
		numeric = slices.Contains(s.Numbers, f.Key)
		if !numeric && !slices.Contains(s.Texts, f.Key) {
			known := slices.Concat(s.Texts, s.Numbers, slices.Sorted(maps.Keys(s.Aliases)))
			return f, false, fmt.Errorf("%q is not an attribute; known: %s", f.Key, strings.Join(known, ", "))
		}
	case Dataset:
		if !slices.Contains([]string{"name", "digest", "context"}, f.Key) {
			return f, false, fmt.Errorf("%q is not a dataset field; known: name, digest, context", f.Key)
		}
	case Metric, Param, Tag:
	}
	return f, numeric || f.Kind == Metric, nil
}

// trimQuotes removes the quotes or backticks around a string. It does not process escapes, because MLflow compares the
// content literally.
func trimQuotes(text string) string {
	if n := len(text); n >= 2 && text[0] == text[n-1] && strings.Contains("'\"`", text[:1]) {
		return text[1 : n-1]
	}
	return text
}

// Text returns a Lookup result for a string field.
func Text(s string) (Value, bool) { return Value{Text: s}, true }

// Number returns a Lookup result for a numeric field.
func Number[N ~int | ~int64 | ~float64](n N) (Value, bool) { return Value{Number: float64(n)}, true }
