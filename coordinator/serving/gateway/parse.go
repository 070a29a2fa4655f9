package gateway

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/format/jsonscan"
	"cohort/dataplane/table/value"
)

// Limits of a request that sends attempts.
const (
	maxAttempts     = 1000    // per request
	maxAttemptsBody = 4 << 20 // bytes of the body
	maxValues       = 100_000 // JSON values and field names in the body; bounds the memory for decoding
	maxStudent      = 256     // bytes
	maxID           = 128     // bytes
	maxName         = 256     // bytes in a skill or item name
)

// invalidRequest returns an error with wire.CodeInvalid.
func invalidRequest(format string, args ...any) error {
	return apiError(wire.CodeInvalid, format, args...)
}

// joinSkills returns the combined skill of an answer that has several skills. Training combines skills in the same way
// if data.multi_skill is "combine".
func joinSkills(prefix string, all []wire.SkillName) (string, error) {
	var parts []string
	for k, n := range all {
		name, err := checkName(fmt.Sprintf("%sskills[%d]", prefix, k), value.Name(string(n)), maxName)
		if err != nil {
			return "", err
		}
		parts = append(parts, name)
	}
	return checkName(prefix+"skills", dataplane.CombineSkills(parts), maxName)
}

// studentOf returns the student ID from the request path. Its errors do not contain the ID.
func studentOf(r *http.Request) (string, error) {
	return checkName("student", r.PathValue("student"), maxStudent)
}

// parseAttempts reads the student from the path and one attempt, or a list of them, from the body.
// Errors name the field but not the student.
func parseAttempts(w http.ResponseWriter, r *http.Request) (student string, all []wire.Attempt, err error) {
	if student, err = studentOf(r); err != nil {
		return "", nil, err
	}
	text, err := readAttemptsBody(w, r)
	if err != nil {
		return "", nil, err
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(text, &fields); err != nil || fields == nil {
		return "", nil, invalidRequest(`the body is not a JSON object: send one attempt, or {"attempts": [...]}`)
	}
	one := func(prefix string, text []byte) error {
		a, err := parseAttempt(prefix, text, student, "")
		all = append(all, a)
		return err
	}
	many, ok := fields["attempts"]
	if !ok {
		err := one("", text)
		return student, all, err
	}
	for field := range fields {
		if field != "attempts" {
			return "", nil, invalidRequest("field %.40s is not allowed together with the field attempts", field)
		}
	}
	var list []json.RawMessage
	if json.Unmarshal(many, &list) != nil || len(list) == 0 {
		return "", nil, invalidRequest("attempts must be a list of at least one attempt")
	}
	if len(list) > maxAttempts {
		return "", nil, invalidRequest("field attempts has %d entries, but the maximum per request is %d", len(list), maxAttempts)
	}
	for k, text := range list {
		if err := one(fmt.Sprintf("attempts[%d].", k), text); err != nil {
			return "", nil, err
		}
	}
	return student, all, nil
}

// readAttemptsBody reads a request body, and rejects it if it exceeds maxAttemptsBody or maxValues.
func readAttemptsBody(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	text, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxAttemptsBody))
	if err != nil {
		return nil, invalidRequest("the body cannot be read, or is longer than %d bytes", maxAttemptsBody)
	}
	return text, checkValueCount(text)
}

// checkValueCount rejects a body that has too many values, before any of them is decoded.
func checkValueCount(text []byte) error {
	if len(text) > maxValues && jsonscan.CountValues(text) > maxValues {
		return invalidRequest("the body has more than %d JSON values: send at most %d attempts, %d questions or %d students in one request",
			maxValues, maxAttempts, maxQuestions, maxClass)
	}
	return nil
}

// parseCorrection reads an attempt from the body, and its student and ID from the path.
func parseCorrection(w http.ResponseWriter, r *http.Request) (a wire.Attempt, err error) {
	student, err := studentOf(r)
	if err != nil {
		return a, err
	}
	id, err := checkName("the id in the path", r.PathValue("id"), maxID)
	if err != nil {
		return a, err
	}
	text, err := readAttemptsBody(w, r)
	if err != nil {
		return a, err
	}
	return parseAttempt("", text, student, id)
}

// parseAttempt parses one attempt. Errors prefix field names with the parameter "at", such as "attempts[3].". The
// parameter "known" is the attempt's ID from the URL path, or "" if the path has none.
func parseAttempt(prefix string, text []byte, student, known string) (a wire.Attempt, err error) {
	var f wire.AttemptRequest
	d := json.NewDecoder(strings.NewReader(string(text)))
	d.DisallowUnknownFields()
	if err := d.Decode(&f); err != nil {
		return a, fieldError(prefix, "an attempt", "id, item, skill, correct, skills, time_us, elapsed_ms, together", err)
	}
	if s := strings.TrimSpace(f.Student); s != "" && s != student {
		return a, invalidRequest("%sstudent differs from the student in the path", prefix)
	}
	if f.ID == nil && known != "" {
		f.ID = &known
	}
	switch {
	case known != "" && strings.TrimSpace(*f.ID) != known:
		return a, invalidRequest("id differs from the id in the path")
	case f.ID == nil:
		return a, invalidRequest("%sid is missing: each attempt needs an id, so that it counts only once if it is sent again", prefix)
	case f.Skill == nil && len(f.Skills) == 0:
		return a, invalidRequest("%sskill is missing", prefix)
	case f.Skill != nil && f.Skills != nil:
		return a, invalidRequest("%sskill and skills are both set: use only one of them", prefix)
	case f.Correct == nil:
		return a, invalidRequest("%scorrect is missing: set it to true or false", prefix)
	case f.Elapsed < 0 || f.Elapsed > dataplane.MaxElapsed:
		return a, invalidRequest("%selapsed_ms is %d, but must be between 0 and %d", prefix, f.Elapsed, int64(dataplane.MaxElapsed))
	}
	a = wire.Attempt{Student: student, Correct: *f.Correct, Time: f.Time, Elapsed: f.Elapsed}
	if a.ID, err = checkName(prefix+"id", *f.ID, maxID); err != nil {
		return a, err
	}
	if f.Skill != nil {
		a.Skill, err = checkName(prefix+"skill", value.Name(string(*f.Skill)), maxName)
	} else {
		a.Skill, err = joinSkills(prefix, f.Skills)
	}
	if err != nil {
		return a, err
	}
	if f.Item != "" {
		if a.Item, err = checkName(prefix+"item", value.Name(string(f.Item)), maxName); err != nil {
			return a, err
		}
	}
	if f.Together != "" {
		a.Together, err = checkName(prefix+"together", value.ID(string(f.Together)), maxID)
	}
	return a, err
}

// fieldError converts a JSON decoding error to an API error that names the field. The parameter "what" describes the
// expected object, and "known" lists its valid fields.
func fieldError(prefix, what, known string, err error) error {
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		if wrong.Field == "" {
			return invalidRequest("%s must be %s, as a JSON object", cmp.Or(strings.TrimSuffix(prefix, "."), "the body"), what)
		}
		want := map[string]string{
			"bool": "true or false", "int64": "a whole number", "float64": "a number", "string": "a string", "slice": "a list", "struct": "an object", "map": "an object",
		}
		return invalidRequest("%s%s is a %s, but must be %s", prefix, wrong.Field, wrong.Value, cmp.Or(want[wrong.Type.Name()], want[wrong.Type.Kind().String()]))
	}
	if field, ok := strings.CutPrefix(err.Error(), "json: unknown field "); ok {
		return invalidRequest("%s%s is unknown; known: %s", prefix, strings.Trim(field, `"`), known)
	}
	return invalidRequest("%s is not a JSON object", cmp.Or(strings.TrimSuffix(prefix, "."), "the body"))
}

// checkName returns a name without surrounding whitespace, which is also trimmed from training data. It returns an
// error if the name is empty, is longer than maxBytes, is not valid UTF-8, or contains a zero byte.
func checkName(field, s string, maxBytes int) (string, error) {
	s = strings.TrimSpace(s)
	switch {
	case s == "":
		return "", invalidRequest("%s is empty", field)
	case len(s) > maxBytes:
		return "", invalidRequest("%s is longer than %d bytes", field, maxBytes)
	case !utf8.ValidString(s) || slices.Contains([]byte(s), 0):
		return "", invalidRequest("%s is not valid text", field)
	}
	return s, nil
}
