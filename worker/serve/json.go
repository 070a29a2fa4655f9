package serve

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"cohort/coordinator/serving/scoring"
	"cohort/dataplane/format/jsonscan"
)

// checkObject returns an error unless text is a JSON object. It tolerates NaN and Infinity, and returns the text with
// null in their place.
func checkObject(text []byte) ([]byte, error) {
	if !jsonscan.IsObject(bytes.TrimLeft(text, " \t\r\n")) {
		return nil, badRequest(`the request is not a JSON object: send {"inputs": …} or another of the formats %s`,
			strings.Join(scoring.Formats(), ", "))
	}
	if json.Valid(text) {
		return text, nil
	}
	text = replaceNaN(text)
	if !json.Valid(text) {
		return nil, badRequest("the request is not valid JSON: %v", json.Unmarshal(text, new(struct{})))
	}
	return text, nil
}

// replaceNaN replaces NaN and Infinity by null. Python writes them for the empty cells of a data frame.
func replaceNaN(text []byte) []byte {
	replaced := make([]byte, 0, len(text)+bytes.Count(text, []byte("NaN")))
	copied := 0
	quoted := false
	for at := 0; at < len(text); at++ {
		switch c := text[at]; {
		case c == '"':
			quoted = !quoted
		case quoted && c == '\\':
			at++
		case !quoted && (c == 'N' || c == 'I' || c == '-'):
			for _, word := range [...]string{"NaN", "Infinity", "-Infinity"} {
				if bytes.HasPrefix(text[at:], []byte(word)) {
					replaced = append(append(replaced, text[copied:at]...), "null"...)
					copied = at + len(word)
					at = copied - 1
					break
				}
			}
		}
	}
	return append(replaced, text[copied:]...)
}

// isAbsent reports whether a field is missing or null.
func isAbsent(text []byte) bool { return text == nil || string(text) == "null" }

// textOrEmpty returns a value as jsonscan.Text does, or an empty string if it is absent.
func textOrEmpty(text []byte) string {
	if isAbsent(text) {
		return ""
	}
	return string(jsonscan.Text(text))
}

// isList reports whether a value is an array, or absent, which counts as an empty array.
func isList(text []byte) bool { return isAbsent(text) || jsonscan.IsArray(text) }

// maxCell is the maximum size in bytes of one student, skill, item or outcome. The limit matters because a skill may be
// a list or a combination such as 12+45, whose parts take far more memory than their text.
const maxCell = 64 << 10

func cellTooLong(at string) error { return badRequest("%s is longer than %d bytes", at, maxCell) }

// decodeCell decodes one JSON value, whose syntax must already have been checked. Numbers become json.Number, and an
// absent value becomes nil. The first argument returns the value's location for error messages.
func decodeCell(at func() string, text []byte) (any, error) {
	switch {
	case len(text) > maxCell:
		return nil, cellTooLong(at())
	case isAbsent(text):
		return nil, nil
	case text[0] == '"':
		return string(jsonscan.Text(text)), nil
	case text[0] == '-', '0' <= text[0] && text[0] <= '9':
		return json.Number(text), nil
	case text[0] == 't', text[0] == 'f':
		return text[0] == 't', nil
	}
	var v any
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	err := d.Decode(&v)
	return v, err
}

// shortenValue formats a JSON value for an error message: on one line, and truncated to 40 characters.
func shortenValue(text []byte) string {
	const maxRunes = 40
	s := []rune(strings.Join(strings.Fields(string(text[:min(len(text), maxCell)])), " "))
	if len(s) > maxRunes {
		s = append(s[:maxRunes], '…')
	}
	return string(s)
}

// asWritten returns a string or a number as it was written in JSON.
func asWritten(v any) (string, bool) {
	switch v := v.(type) {
	case string:
		return v, true
	case json.Number:
		return v.String(), true
	}
	return "", false
}

// asName returns a string or a number as the name of a skill or an item. The number 12.0 is the name 12.
func asName(v any) (string, bool) {
	if number, ok := v.(json.Number); ok {
		return jsonscan.NumberName(number.String()), true
	}
	return asWritten(v)
}

// showValue formats a decoded value for an error message.
func showValue(v any) string {
	if v == nil || v == "" {
		return "empty"
	}
	return fmt.Sprintf("%.60v", v)
}
