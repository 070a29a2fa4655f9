// Package json stands in for github.com/goccy/go-json, by a replacement in this repository's
// go.mod. Arrow imports that package for tables as JSON, which cohort neither reads nor writes, and
// it takes 54 seconds of processor time to compile. This one has what Arrow uses of it, from the
// standard library, as Arrow itself does for TinyGo.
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
