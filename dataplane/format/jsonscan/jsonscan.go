// Package jsonscan scans JSON text without decoding it. Decoded values can take 50 times as much
// memory as the text, so a server uses this package to count the values in a request first and then
// decode them one at a time.
//
// The functions do not validate their input. For invalid JSON they return unspecified parts of the
// text, in linear time. NaN and Infinity, which Python writes, are scanned as numbers.
package jsonscan

import (
	"bytes"
	"encoding/json"
	"iter"
	"unicode/utf8"
)

// IsArray reports whether a value, without leading white space, is an array.
func IsArray(value []byte) bool { return len(value) > 0 && value[0] == '[' }

// IsObject reports whether a value, without leading white space, is an object.
func IsObject(value []byte) bool { return len(value) > 0 && value[0] == '{' }

// Cursor reads the elements of an array in order.
type Cursor struct{ rest []byte }

// Open returns a cursor before the first element of an array. Any other value has no elements.
func Open(array []byte) Cursor {
	array = skipSeparators(array)
	if !IsArray(array) {
		return Cursor{}
	}
	return Cursor{array[1:]}
}

// Next returns the text of the next element, or nil after the last element.
func (c *Cursor) Next() []byte {
	text := skipSeparators(c.rest)
	n := valueLength(text)
	if n == 0 {
		c.rest = nil
		return nil
	}
	c.rest = text[n:]
	return text[:n:n]
}

// Elements yields the index and the text of each element of an array.
func Elements(array []byte) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		c := Open(array)
		for k := 0; ; k++ {
			if element := c.Next(); element == nil || !yield(k, element) {
				return
			}
		}
	}
}

// Len returns the number of elements of an array, and 0 for any other value.
func Len(array []byte) (n int) {
	for c := Open(array); c.Next() != nil; {
		n++
	}
	return n
}

// Fields yields the decoded name and the text of each field of an object. Any other value has no fields.
func Fields(object []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(name, value []byte) bool) {
		text := skipSeparators(object)
		if !IsObject(text) {
			return
		}
		for c := (Cursor{text[1:]}); ; {
			name := c.Next()
			if value := c.Next(); value == nil || !yield(Text(name), value) {
				return
			}
		}
	}
}

// Lookup stores the text of an object's field names[k] in values[k], or nil if the field is absent.
// As in encoding/json, the last of several fields with the same name wins.
func Lookup(object []byte, names []string, values [][]byte) {
	clear(values)
	for name, value := range Fields(object) {
		for k := range names {
			if string(name) == names[k] {
				values[k] = value
			}
		}
	}
}

// Text returns the decoded content of a string, and any other value as it is written. The result
// may share memory with value.
func Text(value []byte) []byte {
	if len(value) < 2 || value[0] != '"' {
		return value
	}
	if content := value[1 : len(value)-1]; bytes.IndexByte(content, '\\') < 0 && utf8.Valid(content) {
		return content
	}
	var s string
	if json.Unmarshal(value, &s) != nil {
		return value
	}
	return []byte(s)
}

// CountValues returns the number of values and field names in a text, at any depth.
func CountValues(text []byte) (count int) {
	for at := 0; at < len(text); at++ {
		switch classes[text[at]] {
		case literal, quote:
			at += valueLength(text[at:]) - 1
			count++
		case opener:
			count++
		}
	}
	return count
}

// maxDepth is the deepest nesting that encoding/json accepts.
const maxDepth = 10_000

// HasLongerThan reports whether text has an array or object with more than limit elements or fields, or a string of
// more than limit bytes. It stops at the first match, or where the text is nested too deeply to be decoded.
func HasLongerThan(text []byte, limit int) bool {
	if len(text) <= limit {
		return false
	}
	var outer []int // for each enclosing array or object, the number of commas seen so far
	commas := 0
	for k := 0; k < len(text) && len(outer) <= maxDepth; k++ {
		switch c := text[k]; {
		case c == ',':
			commas++
			if commas >= limit {
				return true
			}
		case c == '"':
			n := stringLength(text[k:])
			if n-len(`""`) > limit {
				return true
			}
			k += n - 1
		case classes[c] == opener:
			outer = append(outer, commas)
			commas = 0
		case classes[c] == closer && len(outer) > 0:
			commas = outer[len(outer)-1]
			outer = outer[:len(outer)-1]
		}
	}
	return false
}

// Classes of bytes outside strings.
const (
	literal = iota // part of a number, true, false or null
	separator
	quote
	opener
	closer
)

var classes = [256]byte{ //nolint:gochecknoglobals // read-only table
	' ': separator, '\t': separator, '\r': separator, '\n': separator, ',': separator, ':': separator,
	'"': quote, '[': opener, '{': opener, ']': closer, '}': closer,
}

func skipSeparators(text []byte) []byte {
	k := 0
	for k < len(text) && classes[text[k]] == separator {
		k++
	}
	return text[k:]
}

// valueLength returns the length of the value at the start of text, or 0 if there is none.
func valueLength(text []byte) (n int) {
	if len(text) == 0 {
		return 0
	}
	switch classes[text[0]] {
	case quote:
		return stringLength(text)
	case opener:
		return containerLength(text)
	}
	for n < len(text) && classes[text[n]] == literal {
		n++
	}
	return n
}

func stringLength(text []byte) int {
	for k := 1; k < len(text); k++ {
		switch text[k] {
		case '\\':
			k++
		case '"':
			return k + 1
		}
	}
	return len(text)
}

func containerLength(text []byte) int {
	depth := 0
	for k := 0; k < len(text); k++ {
		switch classes[text[k]] {
		case quote:
			k += stringLength(text[k:]) - 1
		case opener:
			depth++
		case closer:
			depth--
			if depth == 0 {
				return k + 1
			}
		}
	}
	return len(text)
}
