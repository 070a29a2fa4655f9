package serve

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cohort/coordinator/serving/scoring"
	"cohort/dataplane"
	"cohort/dataplane/format/jsonscan"
	"cohort/dataplane/table/value"
	"cohort/worker/model"
)

// parseJSON parses a JSON request of MLflow's scoring protocol. Like MLflow, it ignores unknown fields. Its errors name
// the row and what is wrong with it.
//
// The request must have passed scoring.Inspect, which limits its numbers of answers and sequences. Values are decoded
// one at a time, and ignored values are never decoded, so only the answers take memory.
func (m *servedModel) parseJSON(text []byte) (q query, err error) {
	if text, err = checkObject(text); err != nil {
		return q, err
	}
	formats := scoring.Formats()
	values := make([][]byte, len(formats)+1)
	jsonscan.Lookup(text, append(formats, "params"), values)
	found := ""
	data := []byte(nil)
	for k, name := range formats {
		if values[k] != nil && found != "" {
			return q, badRequest("the request has both %s and %s; send exactly one of %s", found, name, strings.Join(formats, ", "))
		} else if values[k] != nil {
			found = name
			data = values[k]
		}
	}
	switch found {
	case "":
		return q, badRequest("the request has none of %s", strings.Join(formats, ", "))
	case "inputs", "instances":
		q.rows, err = m.parseRows(found, data)
	case "dataframe_split":
		q.rows, err = m.parseSplit(data)
	case "dataframe_records":
		q.rows, err = m.parseRecords(found, data)
	}
	if params := values[len(formats)]; err == nil && !isAbsent(params) {
		err = m.parseParams(params, &q)
	}
	return q, err
}

// parseRows parses a request's "inputs" or "instances" field, which holds a list of sequences or a data frame.
func (m *servedModel) parseRows(field string, text []byte) (all []history, err error) {
	if jsonscan.IsObject(text) {
		return m.parseColumns(field, text)
	}
	if !isList(text) {
		return nil, badRequest("%s is not a list of sequences", field)
	}
	for k, row := range jsonscan.Elements(text) {
		if k == 0 && isRecord(row) {
			return m.parseRecords(field, text)
		}
		at := fmt.Sprintf("%s[%d]", field, k)
		parse := m.parseCodes
		if jsonscan.IsObject(row) {
			parse = m.parseNamed
		}
		h, err := parse(at, row)
		if err != nil {
			return nil, err
		}
		if len(h.answers) == 0 {
			return nil, badRequest("%s is empty: a sequence needs at least one answer", at)
		}
		all = append(all, h)
	}
	return all, checkNotEmpty(field, all)
}

// checkNotEmpty returns an error if there are no sequences.
func checkNotEmpty(field string, rows []history) error {
	if len(rows) == 0 {
		return badRequest("%s is empty", field)
	}
	return nil
}

// parseCodes parses a list of interaction codes (2·skill, plus 1 if correct). It accepts whole numbers with decimals,
// such as 3.0.
func (m *servedModel) parseCodes(at string, text []byte) (history, error) {
	if !jsonscan.IsArray(text) {
		return history{}, badRequest("%s is %s; expected a list of interaction codes", at, shortenValue(text))
	}
	answers := make([]model.Answer, jsonscan.Len(text))
	for k, v := range jsonscan.Elements(text) {
		f, err := strconv.ParseFloat(string(v), 64)
		c := int32(f)
		if err != nil || f != float64(c) {
			return history{}, badRequest("%s[%d] is %s; expected an interaction code (a whole number)", at, k, shortenValue(v))
		}
		if c < 0 || int(c) >= 2*len(m.skills) {
			return history{}, badRequest("%s[%d]: code %d is not from 0 to %d: for skill k of %d, the code is 2k for a wrong answer and 2k+1 for a correct answer", at, k, c,
				2*len(m.skills)-1, len(m.skills))
		}
		answers[k] = model.Answer{Skill: int64(c / 2), Right: c%2 == 1}
	}
	return history{answers: answers}, nil
}

// parseNamed reads {"skills": [names], "correct": [0 or 1]}. It may have further lists: items, times, elapsed, order and together.
func (m *servedModel) parseNamed(at string, text []byte) (h history, err error) {
	lists, err := namedLists(at, text)
	if err != nil {
		return h, err
	}
	count := jsonscan.Len(lists[1])
	h.answers = make([]model.Answer, 0, count)
	for k, row := range zipColumns(lists, count) {
		place := func(field string) string {
			if field != "correct" {
				field += "s"
			}
			return fmt.Sprintf("%s.%s[%d]", at, field, k)
		}
		var v [3]any
		for c, cell := range row[1:answerColumns] {
			if v[c], err = decodeCell(func() string { return place(frameColumns()[1+c]) }, cell); err != nil {
				return h, err
			}
		}
		a, err := m.answer(place, v[0], v[1], v[2])
		if err != nil {
			return h, err
		}
		h.add(a, jsonTimeCells(row[answerColumns:]))
	}
	return h, nil
}

// namedLists converts a sequence of the form {"skills": […], "correct": […], …} to data frame columns, without the
// student column. It checks that the lists have equal lengths.
func namedLists(at string, text []byte) (lists jsonRow, err error) {
	names := append(append([]string{"student", "skills", "correct", "items"}, timeColumns()...), "times")
	for name, list := range jsonscan.Fields(text) {
		if !isList(list) {
			return lists, badRequest(`%s is %s; expected {"skills": [names], "correct": [0 or 1]}`, at, shortenValue(text))
		}
		switch k := slices.Index(names, string(name)); {
		case k <= 0:
			return lists, badRequest("%s: field %.40q is unknown; expected skills and correct, and optionally items, times, elapsed, order and together", at, name)
		case names[k] == "times":
			lists[answerColumns] = list
		default:
			lists[k] = list
		}
	}
	count := jsonscan.Len(lists[1])
	if n := jsonscan.Len(lists[2]); n != count {
		return lists, badRequest("%s has %d skills but %d values of correct", at, count, n)
	}
	if n := jsonscan.Len(lists[3]); !isAbsent(lists[3]) && n != count {
		return lists, badRequest("%s has %d skills and %d items; write null for an item that is not known", at, count, n)
	}
	for c, list := range lists[answerColumns:] {
		if n := jsonscan.Len(list); !isAbsent(list) && n != count {
			return lists, badRequest("%s has %d skills and %d values of %s; expected one for each skill", at, count, n, timeColumns()[c])
		}
	}
	return lists, nil
}

// answer parses one answer. item is nil if it is unknown. The first argument returns a field's location in the request,
// for error messages.
func (m *servedModel) answer(place func(field string) string, skill, correct, item any) (a model.Answer, err error) {
	names, ok := asSkill(skill)
	if !ok || names == "" {
		return a, badRequest("%s is %s; expected the name of a skill, or a list of names", place("skill"), showValue(skill))
	}
	a = m.answerOn(names, "")
	if a.Skill < 0 && m.unknownAt != nil && *m.unknownAt == "" {
		*m.unknownAt = place("skill")
	}
	if a.Right, err = readCorrect(func() string { return place("correct") }, correct); err != nil || item == nil {
		return a, err
	}
	name, ok := asName(item)
	if !ok {
		return a, badRequest("%s is %.60v; expected the name of an item", place("item"), item)
	}
	a.Item = name
	return a, nil
}

// asSkill returns the name of a skill. For a list of skills it returns the name of their combination, because training
// treats a multi-skill answer as one answer on that combination.
func asSkill(v any) (name string, ok bool) {
	list, several := v.([]any)
	if !several {
		return asName(v)
	}
	names := make([]string, len(list))
	for k, element := range list {
		names[k], ok = asName(element)
		if !ok {
			return "", false
		}
		names[k] = value.Name(names[k])
	}
	return dataplane.CombineSkills(names), ok
}

// findSkill returns the model's number for a skill name. In a combination of skills, such as 12+45, the order of the
// names does not matter.
func (m *servedModel) findSkill(name string) (id int, known bool) {
	id, known = model.FindName(m.ids, name)
	if !known && strings.Contains(name, dataplane.SkillsBetween) {
		id, known = m.ids.Find(dataplane.CombineSkills(strings.Split(name, dataplane.SkillsBetween)))
	}
	return id, known
}

// unknownSkillError returns the error for a request that names no skill that the model knows.
func (m *servedModel) unknownSkillError(at, name string) error {
	return badRequest("%s: skill %q is not one of the %d skills that the model knows", at, shortenValue([]byte(name)), len(m.skills))
}

// readCorrect reads whether an answer is correct.
func readCorrect(at func() string, v any) (bool, error) {
	if b, ok := v.(bool); ok {
		return b, nil
	}
	text, _ := asWritten(v)
	right, known := value.Answer(text)
	if !known {
		return false, badRequest("%s is %s; expected 0 or 1", at(), showValue(v))
	}
	return right, nil
}

// parseParams reads {"skills": [names], "output": "list" or "named", "at": date, "zone": name}.
func (m *servedModel) parseParams(text []byte, q *query) error {
	if !jsonscan.IsObject(text) {
		return badRequest("params is not an object")
	}
	var skills []byte
	for name, v := range jsonscan.Fields(text) {
		switch string(name) {
		case "skills":
			skills = v
		case "output":
			output := jsonscan.Text(v)
			q.named = string(output) == "named"
			if !q.named && string(output) != "list" {
				return badRequest(`params.output is %s; expected "list" or "named"`, shortenValue(output))
			}
		case "at":
			q.date = textOrEmpty(v)
		case "zone":
			q.zone = textOrEmpty(v)
		default:
			return badRequest("params.%.40s is unknown; expected skills, output, at or zone", name)
		}
	}
	if skills == nil {
		return nil
	}
	return m.parseSelectedSkills(skills, q)
}

// parseSelectedSkills parses params.skills, which selects the skills in the response.
func (m *servedModel) parseSelectedSkills(names []byte, q *query) error {
	count := jsonscan.Len(names)
	if count == 0 || count > len(m.skills) {
		return badRequest("params.skills: expected a list of 1 to %d skill names", len(m.skills))
	}
	seen := make([]bool, len(m.skills))
	for k, text := range jsonscan.Elements(names) {
		n, err := decodeCell(func() string { return fmt.Sprintf("params.skills[%d]", k) }, text)
		if err != nil {
			return err
		}
		name, ok := asSkill(n)
		if !ok {
			return badRequest("params.skills[%d] is %s; expected the name of a skill", k, showValue(n))
		}
		id, known := m.findSkill(name)
		if !known {
			q.skills = append(q.skills, unknownSkill)
			q.unknown = append(q.unknown, name)
			continue
		}
		if seen[id] {
			return badRequest("params.skills[%d]: skill %q is listed twice", k, m.skills[id])
		}
		seen[id] = true
		q.skills = append(q.skills, id)
	}
	if len(q.unknown) == count {
		return m.unknownSkillError("params.skills[0]", q.unknown[0])
	}
	return nil
}
