package gateway

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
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
	maxSkillList    = 1024    // bytes in the combined name of a list of skills
	minOptions      = 2
	maxOptions      = 255
)

// invalidRequest returns an error with wire.CodeInvalid.
func invalidRequest(format string, args ...any) error {
	return apiError(wire.CodeInvalid, format, args...)
}

// parseSkills validates the field "skills". It returns the skills' combined name, and their list in the given order. The list is
// empty if there is only one distinct skill.
func parseSkills(prefix string, skills []string) (combined string, list wire.SkillList, err error) {
	names := make([]string, len(skills))
	for k, skill := range skills {
		names[k], err = checkName(fmt.Sprintf("%sskills[%d]", prefix, k), value.Name(skill), maxName)
		if err != nil {
			return "", "", err
		}
	}
	combined = dataplane.CombineSkills(names)
	if len(combined) > maxSkillList {
		return "", "", invalidRequest("%sskills is longer than %d bytes in total: list fewer skills, or use shorter names", prefix, maxSkillList)
	}
	if slices.Contains(names, combined) {
		return combined, "", nil
	}
	return combined, wire.NewSkillList(names...), nil
}

// studentOf returns the student ID from the request path. Its errors do not contain the ID.
func studentOf(r *http.Request) (string, error) {
	return checkName("student", r.PathValue("student"), maxStudent)
}

// parseAttempts reads the student from the path and one attempt, or a list of them, from the body.
// Errors name the field but not the student.
func parseAttempts(w http.ResponseWriter, r *http.Request) (student string, parsed []wire.Attempt, err error) {
	student, err = studentOf(r)
	if err != nil {
		return "", nil, err
	}
	body, err := readAttemptsBody(w, r)
	if err != nil {
		return "", nil, err
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(body, &fields); err != nil || fields == nil {
		return "", nil, invalidRequest(`the body is not a JSON object: send one attempt, or {"attempts": [...]}`)
	}

	list, isList := fields["attempts"]
	if !isList {
		attempt, err := parseAttempt("", body, student, "")
		return student, []wire.Attempt{attempt}, err
	}
	for field := range fields {
		if field != "attempts" {
			return "", nil, invalidRequest("field %.40s is not allowed together with the field attempts", field)
		}
	}
	parsed, err = parseAttemptList(list, student)
	if err != nil {
		return "", nil, err
	}
	return student, parsed, nil
}

// parseAttemptList parses the value of the field "attempts".
func parseAttemptList(list []byte, student string) ([]wire.Attempt, error) {
	var entries []json.RawMessage
	if err := json.Unmarshal(list, &entries); err != nil || len(entries) == 0 {
		return nil, invalidRequest("attempts must be a list of at least one attempt")
	}
	if len(entries) > maxAttempts {
		return nil, invalidRequest("field attempts has %d entries, but the maximum per request is %d", len(entries), maxAttempts)
	}

	var parsed []wire.Attempt
	for k, entry := range entries {
		attempt, err := parseAttempt(fmt.Sprintf("attempts[%d].", k), entry, student, "")
		if err != nil {
			return nil, err
		}
		parsed = append(parsed, attempt)
	}
	return parsed, nil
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
	// Each value takes at least one byte, so a short body needs no scan.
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

// parseAttempt parses one attempt. Errors put prefix, such as "attempts[3].", before field names. pathID is the attempt's
// ID from the URL path, or "" if the path has none.
func parseAttempt(prefix string, text []byte, student, pathID string) (a wire.Attempt, err error) {
	var request wire.AttemptRequest
	decoder := json.NewDecoder(strings.NewReader(string(text)))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&request); err != nil {
		return a, fieldError(prefix, "an attempt", "id, item, skill, correct, skills, time_us, elapsed_ms, together, options, first_try", err)
	}
	if request.ID == nil && pathID != "" {
		request.ID = &pathID
	}
	if err := checkAttemptFields(prefix, &request, student, pathID); err != nil {
		return a, err
	}

	a = wire.Attempt{Student: student, Correct: *request.Correct, Time: request.Time, Elapsed: request.Elapsed}
	a.Options = uint8(request.Options)
	a.FirstTry = request.FirstTry
	a.ID, err = checkName(prefix+"id", *request.ID, maxID)
	if err != nil {
		return a, err
	}
	if request.Skill != nil {
		a.Skill, err = checkName(prefix+"skill", value.Name(string(*request.Skill)), maxName)
	} else {
		a.Skill, a.Skills, err = parseSkills(prefix, namesToStrings(request.Skills))
	}
	if err != nil {
		return a, err
	}
	if request.Item != "" {
		a.Item, err = checkName(prefix+"item", value.Name(string(request.Item)), maxName)
		if err != nil {
			return a, err
		}
	}
	if request.Together != "" {
		a.Together, err = checkName(prefix+"together", value.ID(string(request.Together)), maxID)
	}
	return a, err
}

// checkAttemptFields returns an error if a field is missing, is out of range, or contradicts the URL path.
func checkAttemptFields(prefix string, request *wire.AttemptRequest, student, pathID string) error {
	bodyStudent := strings.TrimSpace(request.Student)
	switch {
	case bodyStudent != "" && bodyStudent != student:
		return invalidRequest("%sstudent differs from the student in the path", prefix)
	case request.ID == nil:
		return invalidRequest("%sid is missing: each attempt needs an id, so that it counts only once if it is sent again", prefix)
	case pathID != "" && strings.TrimSpace(*request.ID) != pathID:
		return invalidRequest("id differs from the id in the path")
	case request.Skill == nil && len(request.Skills) == 0:
		return invalidRequest("%sskill is missing", prefix)
	case request.Skill != nil && request.Skills != nil:
		return invalidRequest("%sskill and skills are both set: use only one of them", prefix)
	case request.Correct == nil:
		return invalidRequest("%scorrect is missing: set it to true or false", prefix)
	case request.Elapsed < 0 || request.Elapsed > dataplane.MaxElapsed:
		return invalidRequest("%selapsed_ms is %d, but must be between 0 and %d", prefix, request.Elapsed, int64(dataplane.MaxElapsed))
	case request.Options != 0 && (request.Options < minOptions || request.Options > maxOptions):
		return invalidRequest("%soptions is %d, but must be between %d and %d: omit it unless the question is multiple-choice",
			prefix, request.Options, minOptions, maxOptions)
	}
	return nil
}

// fieldError converts a JSON decoding error to an API error that names the field. expected describes the expected object,
// such as "an attempt", and knownFields lists its valid fields.
func fieldError(prefix, expected, knownFields string, err error) error {
	object := cmp.Or(strings.TrimSuffix(prefix, "."), "the body")
	if typeErr, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		if typeErr.Field == "" {
			return invalidRequest("%s must be %s, as a JSON object", object, expected)
		}
		hint := ""
		if typeErr.Value == "list" && strings.HasSuffix(typeErr.Field, "skill") {
			hint = ": put several skills in the field skills"
		}
		return invalidRequest("%s%s is %s, but must be %s%s", prefix, typeErr.Field, describeValue(typeErr.Value), describeType(typeErr.Type), hint)
	}
	if field, ok := strings.CutPrefix(err.Error(), "json: unknown field "); ok {
		return invalidRequest("%s%s is unknown; known: %s", prefix, strings.Trim(field, `"`), knownFields)
	}
	return invalidRequest("%s is not a JSON object", object)
}

// describeValue adds an article to the kind of JSON value in a json.UnmarshalTypeError.
func describeValue(kind string) string {
	if kind == "array" || kind == "object" {
		return "an " + kind
	}
	return "a " + kind
}

// describeType describes the JSON values that decode into a Go type.
func describeType(t reflect.Type) string {
	descriptions := map[string]string{
		"bool":    "true or false",
		"int":     "a whole number",
		"int64":   "a whole number",
		"float64": "a number",
		"string":  "a string",
		"slice":   "a list",
		"struct":  "an object",
		"map":     "an object",
	}
	return cmp.Or(descriptions[t.Name()], descriptions[t.Kind().String()])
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
		return "", invalidRequest("%s is not valid text: it must be UTF-8 without zero bytes", field)
	}
	return s, nil
}
