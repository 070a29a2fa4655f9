package jsonscan

import (
	"encoding/json"
	"encoding/json/jsontext"
	"reflect"
	"slices"
	"strings"
)

// NewTypeError returns the error for a value that d has just read, and that is not a T. It names the value's field, which
// json.Unmarshal does only for the types that it decodes itself.
func NewTypeError[T any](d *jsontext.Decoder, value string) error {
	path := slices.Collect(d.StackPointer().Tokens())
	return &json.UnmarshalTypeError{Value: value, Type: reflect.TypeFor[T](), Field: strings.Join(path, ".")}
}
