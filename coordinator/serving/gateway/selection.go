package gateway

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

// selection is a validated wire.Selection: the skills and response fields that a client asked for. Its skills are
// distinct and normalized.
type selection struct {
	wire.Selection
	progress bool // the query parameter progress
}

// parseStateSelection reads the selection of a request for a knowledge state. more lists the route's own optional fields.
func parseStateSelection(r *http.Request, more ...string) (selection, error) {
	s, err := parseSelection(r, append([]string{wire.FieldP, wire.FieldNext, wire.FieldMastery}, more...)...)
	if err != nil {
		return s, err
	}
	s.progress, err = wantsProgress(r)
	return s, err
}

// parseSelection reads the query parameters skill and fields. known lists the optional fields of the response.
func parseSelection(r *http.Request, known ...string) (s selection, err error) {
	if r.URL.RawQuery == "" {
		return s, nil
	}
	query := r.URL.Query()
	if n := len(query["skill"]); n > maxQuestions {
		return s, invalidRequest("the request selects %d skills, but the maximum is %d", n, maxQuestions)
	}
	seen := map[string]bool{}
	for _, name := range query["skill"] {
		name, err = checkName(`parameter "skill"`, value.Name(name), maxName)
		if err != nil {
			return s, err
		}
		if !seen[name] {
			seen[name] = true
			s.Skills = append(s.Skills, name)
		}
	}

	if query.Has("fields") {
		isSeparator := func(c rune) bool { return c == ',' || c == ' ' }
		fields := strings.FieldsFunc(strings.Join(query["fields"], ","), isSeparator)
		s.Fields = append([]string{}, fields...) // never nil, because nil selects all fields
	}
	for _, field := range s.Fields {
		if !slices.Contains(known, field) {
			return s, invalidRequest(`parameter "fields" has the unknown field %.40q; known: %s`, field, strings.Join(known, ", "))
		}
	}
	return s, nil
}

// has reports whether an optional field is selected.
func (s selection) has(field string) bool { return s.Fields == nil || slices.Contains(s.Fields, field) }

// stepQuery returns the replica query for this selection.
//
// If skills are selected, each is sent as a question. The query then omits the fields p and next, which narrowSkills
// derives from the predictions for the questions.
func (s selection) stepQuery() stepQuery {
	hasSkills := len(s.Skills) > 0
	q := stepQuery{
		omitP:        hasSkills || !s.has(wire.FieldP),
		needsNext:    !hasSkills && s.has(wire.FieldNext),
		masteries:    s.Skills,
		needsStudent: s.has(wire.FieldNext) || s.has(wire.FieldMastery) || s.hasReviews(),
	}
	if s.progress && !hasSkills { // the statuses need the whole state
		q.omitP = false
	} else if !s.has(wire.FieldMastery) {
		q.brief = q.omitP && !q.needsNext
		if !hasSkills {
			q.masteries = []string{} // no skills; nil would mean all skills
		}
	}
	for _, skill := range s.Skills {
		q.questions = append(q.questions, wire.Question{Skill: skill})
	}
	return q
}

// narrow reduces a replica's response to the selected skills and fields. The request must have used s.stepQuery().
// ordered says whether the order of the selected skills is the curriculum.
func (s selection) narrow(r *modelResponse, ordered bool) error {
	if err := s.addProgress(r); err != nil {
		return err
	}
	if len(s.Skills) > 0 {
		if err := s.narrowSkills(r, ordered); err != nil {
			return err
		}
	}
	if !s.has(wire.FieldP) {
		r.P = nil
	}
	if !s.has(wire.FieldMastery) {
		r.Mastery = nil
	}
	if !s.has(wire.FieldP) && !s.has(wire.FieldNext) {
		r.BeyondSkills = nil // BeyondSkills is meaningless without the predictions
	}
	return nil
}

// stuckSkills returns the selected skills on which the student of a response is stuck. They belong to the field mastery.
func (s selection) stuckSkills(r *modelResponse) []string {
	switch {
	case !s.has(wire.FieldMastery) || r.student == nil:
		return nil
	case len(s.Skills) > 0:
		return r.student.StuckAmong(s.Skills)
	}
	return r.student.Stuck()
}

// narrowSkills reduces the per-skill fields of a response to the selected skills, spelled as in the request. As in a
// full response, a skill that the model does not know has a prediction only if the student has practised it, and is
// never recommended.
func (s selection) narrowSkills(r *modelResponse, ordered bool) error {
	reported, err := decodeBySkill[json.RawMessage](r.Mastery)
	if err != nil {
		return err
	}
	names := slices.Sorted(maps.Keys(reported))
	practised := value.NewVocabulary(names)
	beyond := value.NewVocabulary(r.BeyondSkills)

	// Clear the per-skill fields, and rebuild them from the selected skills. r.Asked[k] is P(correct) for s.Skills[k].
	p := map[string]float64{}
	mastery := map[string]json.RawMessage{}
	var recommendable []string
	r.BeyondSkills = nil
	r.Mastery = nil
	for k, skill := range s.Skills {
		index, isPractised := practised.Find(skill)
		if isPractised {
			mastery[skill] = reported[names[index]]
		}
		if _, ok := beyond.Find(skill); ok {
			r.BeyondSkills = append(r.BeyondSkills, skill)
		}
		known := r.Asked[k] >= 0 && !slices.Contains(r.AskedUnknown, k)
		if known || isPractised {
			p[skill] = r.Asked[k]
		}
		if known {
			recommendable = append(recommendable, skill)
		}
	}

	if s.has(wire.FieldNext) && len(recommendable) > 0 {
		r.next = r.student.RecommendAmong(recommendable, ordered, r.now)
		r.next.P = p[r.next.Skill]
	}
	if len(mastery) > 0 {
		r.Mastery, err = json.Marshal(mastery)
		if err != nil {
			return err
		}
	}
	r.P, err = json.Marshal(p)
	return err
}

// parseNextSelection reads the selection of a request for the next question.
func parseNextSelection(r *http.Request) (selection, error) {
	s, err := parseSelection(r, wire.FieldBlocked, wire.FieldUnknown, wire.FieldReason)
	if err != nil {
		return s, err
	}
	if len(s.Skills) > 0 {
		return s, invalidRequest(`parameter "skill" does not apply to this request: list the candidate skills in the body`)
	}
	return s, nil
}

// narrowNext removes the fields that are not selected from a response.
func (s selection) narrowNext(r *wire.NextReply) {
	if !s.has(wire.FieldBlocked) {
		r.Blocked = nil
	}
	if !s.has(wire.FieldUnknown) {
		r.Unknown = nil
	}
	if !s.has(wire.FieldReason) {
		r.Reason = ""
	}
}
