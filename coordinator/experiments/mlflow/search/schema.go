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

// kindNames has all names by which people may write a kind.
var kindNames = map[string]Kind{ //nolint:gochecknoglobals // only read
	"attribute": Attribute, "attributes": Attribute, "attr": Attribute, "run": Attribute, "metric": Metric, "metrics": Metric,
	"param": Param, "params": Param, "parameter": Param, "parameters": Param, "tag": Tag, "tags": Tag, "dataset": Dataset, "datasets": Dataset,
}

// Field names a value of records.
type Field struct {
	Kind Kind
	Key  string
}

// Value is the value of a field: a number for metrics and numeric attributes, else a text.
type Value struct {
	Text   string
	Number float64
	// Next is another value of the field, as for a run with several data sets. A filter needs to hold for one of them.
	Next *Value
}

// Record is what is searched for.
type Record interface {
	// Lookup returns the value of a field; false if the record has none. An attribute is asked for by its own name, not an alias.
	Lookup(f Field) (Value, bool)
}

// Schema says which fields the records of an entity have.
type Schema struct {
	Kinds   []Kind            // beside Attribute
	Texts   []string          // attributes
	Numbers []string          // likewise
	Aliases map[string]string // other names of attributes
	Ties    []string          // clauses that order the records which a search's own leave equal
}

// field returns the field that a name means, such as "tags.team" or "status", and whether it has numbers.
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
		if numeric = slices.Contains(s.Numbers, f.Key); !numeric && !slices.Contains(s.Texts, f.Key) {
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

// trimQuotes returns a text without the quotes or backticks around it. Nothing in it is escaped: MLflow compares it as it stands.
func trimQuotes(text string) string {
	if n := len(text); n >= 2 && text[0] == text[n-1] && strings.Contains("'\"`", text[:1]) {
		return text[1 : n-1]
	}
	return text
}

// Text returns what Lookup returns for a field that has a text.
func Text(s string) (Value, bool) { return Value{Text: s}, true }

// Number returns what Lookup returns for a field that has a number.
func Number[N ~int | ~int64 | ~float64](n N) (Value, bool) { return Value{Number: float64(n)}, true }
