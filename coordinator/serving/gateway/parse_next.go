package gateway

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

// Limits of a request for the next question.
const (
	maxQuestions = 1000
	maxNeeded    = 1000 // total number of prerequisites in the field "after"
)

// nextFieldNames lists the fields of a request for an error, because the decoder does not say where an unknown field is.
const nextFieldNames = "skills, items, target, after, ordered, mastered, max_consecutive, at, zone; in an item: item, skill, skills"

// nextFields mirrors wire.NextRequest, but also accepts JSON numbers as names.
type nextFields struct {
	Skills []wire.SkillName `json:"skills"`
	Items  []struct {
		Item   wire.SkillName   `json:"item"`
		Skill  wire.SkillName   `json:"skill"`
		Skills []wire.SkillName `json:"skills"`
	} `json:"items"`
	Target   float64                     `json:"target"`
	After    map[string][]wire.SkillName `json:"after"`
	Mastered float64                     `json:"mastered"`
	At       string                      `json:"at"`
	Zone     string                      `json:"zone"`

	MaxConsecutive int   `json:"max_consecutive"`
	Ordered        *bool `json:"ordered"`
}

func (f *nextFields) request() wire.NextRequest {
	q := wire.NextRequest{
		Skills:         namesToStrings(f.Skills),
		Target:         f.Target,
		Mastered:       f.Mastered,
		At:             f.At,
		Zone:           f.Zone,
		MaxConsecutive: f.MaxConsecutive,
		Ordered:        f.Ordered,
	}
	for _, item := range f.Items {
		skills := wire.NewSkillList(namesToStrings(item.Skills)...)
		q.Items = append(q.Items, wire.Question{Item: string(item.Item), Skill: string(item.Skill), Skills: skills})
	}
	if len(f.After) > 0 {
		q.After = make(map[string][]string, len(f.After))
	}
	for skill, needs := range f.After {
		q.After[skill] = namesToStrings(needs)
	}
	return q
}

func namesToStrings(names []wire.SkillName) (texts []string) {
	for _, n := range names {
		texts = append(texts, string(n))
	}
	return texts
}

// decodeNext decodes a request for the next question. It first tries the fast scanner for the items. If that fails, it
// decodes the body again with encoding/json, whose errors name the invalid field.
func decodeNext(body []byte) (wire.NextRequest, error) {
	if q, ok := decodeNextFast(body); ok {
		return q, nil
	}
	var fields nextFields
	err := decodeNextInto(body, &fields)
	return fields.request(), err
}

// decodeNextFast decodes a request with wire.ScanQuestions. ok is false if the request is invalid, or if the scanner does
// not support the way in which its items are written.
func decodeNextFast(body []byte) (q wire.NextRequest, ok bool) {
	var fields struct {
		nextFields
		Items json.RawMessage `json:"items"` // shadows nextFields.Items
	}
	if err := decodeNextInto(body, &fields); err != nil {
		return q, false
	}
	items, scanned := wire.ScanQuestions(fields.Items)
	// A request without the field "items" has nothing to scan, which is not a failure.
	if !scanned && fields.Items != nil {
		return q, false
	}
	q = fields.request()
	q.Items = items
	return q, true
}

// decodeNextInto decodes a body that must be a single JSON object without unknown fields.
func decodeNextInto(body []byte, to any) error {
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	if err := d.Decode(to); err != nil {
		return fieldError("", "a request", nextFieldNames, err)
	}
	if _, err := d.Token(); err != io.EOF { //nolint:errorlint // Token returns io.EOF unwrapped
		return invalidRequest("the body has extra data after the JSON object")
	}
	return nil
}

// parseNext parses and validates a request for the next question, and normalizes its names.
func parseNext(r *http.Request) (q wire.NextRequest, err error) {
	body, err := io.ReadAll(r.Body) // package routes limits its size
	if err != nil {
		return q, invalidRequest("the body cannot be read: %v", err)
	}
	if err := checkValueCount(body); err != nil {
		return q, err
	}
	q, err = decodeNext(body)
	if err != nil {
		return q, err
	}
	if err := checkNextLimits(q); err != nil {
		return q, err
	}

	for k, skill := range q.Skills {
		q.Skills[k], err = checkListed("skills[%d]", k, skill)
		if err != nil {
			return q, err
		}
	}
	for k, item := range q.Items {
		q.Items[k], err = checkItem(k, item)
		if err != nil {
			return q, err
		}
	}
	q.After, err = parseAfter(q)
	return q, err
}

// checkItem validates and normalizes the candidate at index k.
func checkItem(k int, item wire.Question) (q wire.Question, err error) {
	q.Item, err = checkListed("items[%d].item", k, item.Item)
	if err != nil {
		return q, err
	}
	if item.Skills == "" {
		q.Skill, err = checkListed("items[%d].skill", k, item.Skill)
		return q, err
	}

	if item.Skill != "" && !slices.Contains(item.Skills.Names(), item.Skill) {
		return q, invalidRequest("items[%d] has both skill and skills: use only one of them", k)
	}
	q.Skill, q.Skills, err = parseSkills(fmt.Sprintf("items[%d].", k), item.Skills.Names())
	return q, err
}

// checkNextLimits returns an error unless a request has exactly one list of candidates, and its numbers are in range.
func checkNextLimits(q wire.NextRequest) error {
	hasSkills := len(q.Skills) > 0
	hasItems := len(q.Items) > 0
	count := len(q.Skills) + len(q.Items)
	switch {
	case count == 0 || (hasSkills && hasItems):
		return invalidRequest(`specify the candidate questions with either skills or items: {"skills": ["1", "2"]} or {"items": [{"item": "p17", "skill": "1"}]}`)
	case count > maxQuestions:
		return invalidRequest("the request has %d candidate questions, but the maximum is %d", count, maxQuestions)
	case q.Target < 0 || q.Target >= 1:
		return invalidRequest("target is %g, but must be a probability between 0 and 1", q.Target)
	case q.Mastered < 0 || q.Mastered > 1:
		return invalidRequest("field mastered is %g, but must be a probability from 0 to 1", q.Mastered)
	case q.MaxConsecutive < 0:
		return invalidRequest("max_consecutive is %d, but must be at least 1", q.MaxConsecutive)
	}
	return nil
}

// checkListed validates and normalizes the name at index k of a list. field is a format string such as "skills[%d]". To
// avoid formatting it for every valid name, checkListed checks an invalid name a second time with the formatted field.
func checkListed(field string, k int, name string) (string, error) {
	name = value.Name(name)
	if checked, err := checkName(field, name, maxName); err == nil {
		return checked, nil
	}
	return checkName(fmt.Sprintf(field, k), name, maxName)
}

// parseAfter returns the prerequisites of each skill, normalized, sorted and deduplicated.
func parseAfter(q wire.NextRequest) (map[string][]string, error) {
	after := map[string][]string{}
	total := 0
	for key, needs := range q.After {
		skill, err := checkName("a skill in after", skillOfKey(q, value.Name(key)), maxName)
		if err != nil {
			return nil, err
		}
		for _, name := range needs {
			need, err := checkName(fmt.Sprintf("a skill in after[%q]", skill), value.Name(name), maxName)
			if err != nil {
				return nil, err
			}
			after[skill] = append(after[skill], need)
		}
		slices.Sort(after[skill])
		after[skill] = slices.Compact(after[skill])
		total += len(needs)
		if total > maxNeeded {
			return nil, invalidRequest("field \"after\" has more than %d prerequisite skills", maxNeeded)
		}
	}
	return after, nil
}

// skillOfKey returns the skill that a key of the request's "after" object refers to. A client may list a skill as the
// JSON number 12.0, which is read as "12", but a key must be a string and stays "12.0". skillOfKey then returns "12".
func skillOfKey(q wire.NextRequest, key string) string {
	isListed := func(skill string) bool {
		isOnSkill := func(item wire.Question) bool {
			return item.Skill == skill || slices.Contains(item.Skills.Names(), skill)
		}
		return slices.Contains(q.Skills, skill) || slices.ContainsFunc(q.Items, isOnSkill)
	}
	whole := value.WithoutDecimals(key)
	if whole != key && isListed(whole) && !isListed(key) {
		return whole
	}
	return key
}
