package wire

import (
	"encoding/json"
	"reflect"
	"strings"
)

// RawResult is a JobResult as the stages have encoded it, by field name. The API sends this form, so that a response keeps the
// fields and values that another release or a custom stage has written. Read it with Decode or Summary.
type RawResult map[string]json.RawMessage

// Decode returns the typed result. It never fails: it ignores unknown fields, and treats a field whose value does not fit
// its type as absent, because a custom stage may use any field name.
func (r RawResult) Decode() (result JobResult) {
	r.decodeFields(reflect.ValueOf(&result).Elem())
	return result
}

// Summary is like Decode, but skips the fields that can be large. Use it for each job of a list.
func (r RawResult) Summary() (summary ResultSummary) {
	r.decodeFields(reflect.ValueOf(&summary).Elem())
	return summary
}

// Only returns a copy that has only the named fields.
func (r RawResult) Only(names ...string) RawResult {
	kept := RawResult{}
	for _, name := range names {
		if text, ok := r[name]; ok {
			kept[name] = text
		}
	}
	return kept
}

// DatasetFields returns the raw fields of the dataset, for callers that pass them on unchanged. It is nil without a dataset.
func (r RawResult) DatasetFields() map[string]json.RawMessage { return SplitResult(r["dataset"]) }

// SplitResult returns the fields of a single stage's result. A result that is not a JSON object has no fields.
func SplitResult(text json.RawMessage) (fields RawResult) {
	if json.Unmarshal(text, &fields) != nil {
		return nil
	}
	return fields
}

// DecodeResult decodes the result of a single stage, as RawResult.Decode does.
func DecodeResult(text json.RawMessage) JobResult { return SplitResult(text).Decode() }

// resultFields maps the JSON names of JobResult and ResultSummary to the indexes of their fields.
var resultFields = map[reflect.Type]map[string][]int{ //nolint:gochecknoglobals // only read
	reflect.TypeFor[JobResult]():     indexJSONFields(reflect.TypeFor[JobResult]()),
	reflect.TypeFor[ResultSummary](): indexJSONFields(reflect.TypeFor[ResultSummary]()),
}

func indexJSONFields(t reflect.Type) map[string][]int {
	indexes := map[string][]int{}
	for _, field := range reflect.VisibleFields(t) {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" {
			indexes[name] = field.Index
		}
	}
	return indexes
}

// decodeFields decodes each field separately. One call of json.Unmarshal would leave a field of another type half filled.
func (r RawResult) decodeFields(into reflect.Value) {
	indexes := resultFields[into.Type()]
	for name, text := range r {
		index, isKnown := indexes[name]
		if !isKnown {
			continue
		}
		field := into.FieldByIndex(index)
		if json.Unmarshal(text, field.Addr().Interface()) != nil {
			field.SetZero()
		}
	}
}
