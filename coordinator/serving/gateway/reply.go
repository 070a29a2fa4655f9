package gateway

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"

	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

// stepReply is a wire.StepReply whose long fields are kept as raw JSON, because most requests only relay them. These
// fields shadow the fields of the embedded struct.
type stepReply struct {
	wire.StepReply
	Before  numbers         `json:"before"`
	After   numbers         `json:"after"`
	P       json.RawMessage `json:"p"`
	Mastery json.RawMessage `json:"mastery"`
}

// decodeStep decodes a replica's response. If possible, it cuts the long fields out of text without parsing them, and
// passes only the rest to json.Unmarshal. Otherwise it unmarshals all of text. The result shares memory with text.
func decodeStep(text []byte) (s stepReply, err error) {
	// Assign the long fields to s only after json.Unmarshal. They are slices of the input, so decoding into them would
	// overwrite the input.
	var long stepReply
	short, ok := long.cutLongFields(text)
	if !ok {
		short = text
		long = stepReply{}
	}
	if err := json.Unmarshal(short, &s); err != nil {
		return s, fmt.Errorf("decode a replica's step response: %w", err)
	}
	s.Before = preferSet(long.Before, s.Before)
	s.After = preferSet(long.After, s.After)
	s.P = preferSet(long.P, s.P)
	s.Mastery = preferSet(long.Mastery, s.Mastery)
	s.BeyondSkills = preferSet(long.BeyondSkills, s.BeyondSkills)
	return s, nil
}

// preferSet returns first, or second if first is nil.
func preferSet[S ~[]E, E any](first, second S) S {
	if first != nil {
		return first
	}
	return second
}

// cutLongFields extracts the long fields, which are on lines of their own, into s without parsing them. It returns a
// JSON object with the remaining fields. ok is false if text does not have the layout that wire.StepReply describes, or
// if it contains "NaN", which is not valid JSON.
func (s *stepReply) cutLongFields(text []byte) (short []byte, ok bool) {
	text, ok = bytes.CutSuffix(text, []byte("\n}\n"))
	if !ok || bytes.Contains(text, []byte("NaN")) {
		return nil, false
	}
	short, rest, _ := bytes.Cut(text, []byte("\n"))
	for line := range bytes.SplitSeq(rest, []byte("\n")) {
		name, field, _ := bytes.Cut(line, []byte(":"))
		switch string(name) {
		case `,"before"`:
			s.Before = splitNumbers(field)
		case `,"after"`:
			s.After = splitNumbers(field)
		case `,"p"`:
			s.P = field
		case `,"mastery"`:
			s.Mastery = field
		default:
			return nil, false
		}
	}
	short = s.cutBeyondSkills(short)
	return append(slices.Clip(short), '}'), true // Clip makes append copy, so that text is not overwritten
}

// cutBeyondSkills sets s.BeyondSkills, and returns the other fields. Late in a course, the list has most skills, and
// json.Unmarshal would allocate each name. A list whose names have escapes or brackets stays in the fields.
func (s *stepReply) cutBeyondSkills(fields []byte) []byte {
	before, rest, _ := bytes.Cut(fields, []byte(`,"beyond_skills":[`))
	list, after, found := bytes.Cut(rest, []byte("]"))
	quotes := bytes.Count(list, []byte(`"`))
	if !found || quotes%2 != 0 || bytes.ContainsRune(list, '\\') {
		return fields
	}
	s.BeyondSkills = make([]string, quotes/2)
	unread := string(list)
	for k := range s.BeyondSkills {
		_, unread, _ = strings.Cut(unread, `"`)
		s.BeyondSkills[k], unread, _ = strings.Cut(unread, `"`)
	}
	return slices.Concat(before, after)
}

// isBeyond reports whether the prediction for a question assumes a longer pause than the training data covers. q may be
// nil.
func (s *stepReply) isBeyond(q *wire.AskedQuestion) bool {
	if s.Beyond {
		return true
	}
	if q == nil || len(s.BeyondSkills) == 0 {
		return false
	}
	_, found := value.NewVocabulary(s.BeyondSkills).Find(q.Skill)
	return found
}

// wasMastered returns the element of MasteredBefore at index k, or false if there is none.
func (s *stepReply) wasMastered(k uint64) bool {
	return k < uint64(len(s.MasteredBefore)) && s.MasteredBefore[k]
}

// numbers is a list of probabilities as raw JSON. A negative number means that there is no prediction.
type numbers []json.RawMessage

// splitNumbers splits a JSON array of numbers that contains no whitespace.
func splitNumbers(list []byte) numbers {
	elements := make(numbers, 0, 1+bytes.Count(list, []byte(",")))
	rest := bytes.Trim(list, "[]")
	for len(rest) > 0 {
		var element []byte
		element, rest, _ = bytes.Cut(rest, []byte(","))
		elements = append(elements, element)
	}
	return elements
}

// value returns the number at index k, or -1 if there is none.
func (n numbers) value(k uint64) float64 {
	if k >= uint64(len(n)) {
		return -1
	}
	p, err := strconv.ParseFloat(string(n[k]), 64)
	if err != nil || p < 0 {
		return -1
	}
	return p
}

// load stores the number at index k in *to, and returns the pointer to it. It returns nil if the number is missing or
// negative.
func (n numbers) load(k uint64, to *float64) *float64 {
	*to = n.value(k)
	if *to < 0 {
		return nil
	}
	return to
}

// responseBuffers holds a *[]byte for each recent response. A knowledge state with 200 skills takes about 35 KB.
var responseBuffers = sync.Pool{New: func() any { return new([]byte) }} //nolint:gochecknoglobals // holds only scratch memory

// writeWith writes the result of marshalWith as a response.
func (s *stepReply) writeWith(w http.ResponseWriter, status int, reply any) (err error) {
	buffer := responseBuffers.Get().(*[]byte)
	defer responseBuffers.Put(buffer)
	*buffer, err = s.marshalWith((*buffer)[:0], reply)
	if err == nil {
		writeBody(w, status, *buffer)
	}
	return err
}

// marshalWith appends reply as JSON, and adds the fields "p" and "mastery" from s, if s has them. reply must
// encode as a non-empty object without those fields.
func (s *stepReply) marshalWith(to []byte, reply any) ([]byte, error) {
	text, err := json.Marshal(reply)
	if err != nil {
		return text, err
	}
	unclosed := append(to, text[:len(text)-1]...) // without the closing brace
	return s.closeObject(unclosed), nil
}

// closeObject appends the step's fields "p" and "mastery" and the closing brace to an unterminated, non-empty JSON
// object. The result has spare capacity for a trailing newline.
func (s *stepReply) closeObject(text []byte) []byte {
	text = slices.Grow(text, len(`,"p":,"mastery":}`)+len(s.P)+len(s.Mastery)+1)
	if len(s.P) > 0 {
		text = append(text, `,"p":`...)
		text = append(text, s.P...)
	}
	if len(s.Mastery) > 0 {
		text = append(text, `,"mastery":`...)
		text = append(text, s.Mastery...)
	}
	return append(text, '}')
}

// decodeBySkill decodes a per-skill field of a step response. It returns a nil map if the field is absent.
func decodeBySkill[V any](field json.RawMessage) (bySkill map[string]V, err error) {
	if len(field) == 0 {
		return nil, nil
	}
	if err := json.Unmarshal(field, &bySkill); err != nil {
		return nil, fmt.Errorf("decode a replica's per-skill predictions: %w", err)
	}
	return bySkill, nil
}
