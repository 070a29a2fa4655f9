package wire

import (
	"bytes"
	"encoding/json"
	"reflect"
	"unicode/utf8"

	"cohort/dataplane/format/jsonscan"
)

// AttemptRequest is an answer that a student has given, as a program sends it.
type AttemptRequest struct {
	ID      *string     `json:"id"`                   // an attempt sent again under its id counts once
	Student string      `json:"student,omitempty"`    // the one of the path, or absent
	Item    SkillName   `json:"item,omitempty"`       // what was asked
	Skill   *SkillName  `json:"skill,omitempty"`      // needed, unless skills are given
	Skills  []SkillName `json:"skills,omitempty"`     // of an answer under several skills
	Correct *bool       `json:"correct"`              // whether the answer was right
	Time    int64       `json:"time_us,omitempty"`    // in microseconds since 1970; absent: now
	Elapsed int64       `json:"elapsed_ms,omitempty"` // response time
	// What the student sent together, such as the id of a page or a quiz that was handed in. Without it, attempts of one
	// request count as sent together if they have the same time, or none.
	Together SkillName `json:"together,omitempty"`
}

// SkillName is the name of a skill or an item, which JSON has as a string or as a number. The number 12.0 is the
// name "12". A string stays as it is written.
type SkillName string

// UnmarshalJSON implements json.Unmarshaler.
func (n *SkillName) UnmarshalJSON(text []byte) error {
	if len(text) >= 2 && text[0] == '"' && text[len(text)-1] == '"' && !bytes.ContainsFunc(text[1:len(text)-1], needsDecoding) {
		*n = SkillName(text[1 : len(text)-1])
		return nil
	}
	var number json.Number
	if json.Unmarshal(text, (*string)(n)) == nil {
		return nil
	}
	if json.Unmarshal(text, &number) != nil {
		kind := map[byte]string{'[': "list", '{': "object", 't': "bool", 'f': "bool"}[text[0]]
		return &json.UnmarshalTypeError{Value: kind, Field: "skills", Type: reflect.TypeFor[string]()}
	}
	*n = SkillName(jsonscan.NumberName(number.String()))
	return nil
}

// needsDecoding reports whether a character within a JSON string may stand for another one, or is not allowed there.
func needsDecoding(c rune) bool { return c < ' ' || c == '"' || c == '\\' || c == utf8.RuneError }
