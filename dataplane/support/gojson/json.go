// Package json replaces github.com/goccy/go-json through a replace directive in this repository's
// go.mod. Arrow imports that package to convert tables to and from JSON, which cohort never does,
// and the package takes 54 seconds of CPU time to compile. This replacement implements the subset
// that Arrow uses with the standard library, as Arrow itself does for TinyGo.
package json

import (
	"encoding/json"
	"io"
)

// The types of the standard library.
type (
	Decoder            = json.Decoder
	Encoder            = json.Encoder
	Marshaler          = json.Marshaler
	Delim              = json.Delim
	UnmarshalTypeError = json.UnmarshalTypeError
	Number             = json.Number
	Unmarshaler        = json.Unmarshaler
	RawMessage         = json.RawMessage
)

// Marshal is that of the standard library.
func Marshal(v any) ([]byte, error) { return json.Marshal(v) }

// Unmarshal is that of the standard library.
func Unmarshal(data []byte, v any) error { return json.Unmarshal(data, v) }

// NewDecoder is that of the standard library.
func NewDecoder(r io.Reader) *Decoder { return json.NewDecoder(r) }

// NewEncoder is that of the standard library.
func NewEncoder(w io.Writer) *Encoder { return json.NewEncoder(w) }
