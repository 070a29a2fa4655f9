package wire

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"unicode/utf8"

	"cohort/dataplane/format/jsonscan"
)

// AttemptRequest is a student's answer, as an application sends it.
type AttemptRequest struct {
	ID      *string     `json:"id"`                   // idempotency key: an attempt that is sent again with the same id counts once
	Student string      `json:"student,omitempty"`    // optional; must match the student in the path
	Item    SkillName   `json:"item,omitempty"`       // the question that was asked
	Skill   *SkillName  `json:"skill,omitempty"`      // required unless skills is set
	Skills  []SkillName `json:"skills,omitempty"`     // the skills of an answer that involves several skills
	Correct *bool       `json:"correct"`              // whether the answer was correct
	Time    int64       `json:"time_us,omitempty"`    // Unix microseconds; the default is now
	Elapsed int64       `json:"elapsed_ms,omitempty"` // response time
	// Together identifies answers that the student submitted together, such as the id of a page or quiz. By default,
	// attempts in one request count as submitted together if they have the same time or no time.
	Together SkillName `json:"together,omitempty"`
	// Options is the number of options of a multiple-choice question, from 2 to 255. It sets the chance of guessing.
	Options int `json:"options,omitempty"`
	// FirstTry says that the answer is not a retry, although it may repeat an item, as a generated variant does.
	FirstTry bool `json:"first_try,omitempty"`
}

// SkillName is the name of a skill or an item. In JSON it is a string or a number. The number 12.0 becomes the name
// "12". A string is left unchanged.
type SkillName string

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (n *SkillName) UnmarshalJSONFrom(d *jsontext.Decoder) error {
	text, err := d.ReadValue()
	if err != nil {
		return err
	}
	if text.Kind() == '"' && !bytes.ContainsFunc(text[1:len(text)-1], needsDecoding) {
		*n = SkillName(text[1 : len(text)-1])
		return nil
	}
	var number json.Number
	if json.Unmarshal(text, (*string)(n)) == nil {
		return nil
	}
	if json.Unmarshal(text, &number) != nil {
		kind := map[byte]string{'[': "list", '{': "object", 't': "bool", 'f': "bool"}[text[0]]
		return jsonscan.NewTypeError[string](d, kind)
	}
	*n = SkillName(jsonscan.NumberName(number.String()))
	return nil
}

// needsDecoding reports whether a character in a JSON string may start an escape sequence or is invalid there.
func needsDecoding(c rune) bool { return c < ' ' || c == '"' || c == '\\' || c == utf8.RuneError }
