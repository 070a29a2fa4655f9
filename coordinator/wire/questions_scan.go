package wire

import "strings"

// ScanQuestions decodes a list of questions from valid JSON, several times as fast as encoding/json. It handles only
// the common case: objects with no fields other than skill, skills and item, whose names are unsigned integers or strings
// without escapes. For any other input ok is false, and the caller must fall back to encoding/json.
func ScanQuestions(text []byte) (all []Question, ok bool) {
	s := scanner(text) // converting to a string copies the text once; the names are then substrings
	if !s.skip('[') {
		return nil, false
	}
	all = make([]Question, 0, min(strings.Count(string(s), "{"), 1024))
	for more := true; more; more = s.skip(',') {
		q, ok := s.readQuestion()
		if !ok {
			return nil, false
		}
		all = append(all, q)
	}
	return all, s.skip(']')
}

// scanner is the unread part of a JSON text.
type scanner string

// skip skips white space. If the next character is c, it consumes c and returns true.
func (s *scanner) skip(c byte) bool {
	for len(*s) > 0 && (*s)[0] <= ' ' {
		*s = (*s)[1:]
	}
	found := len(*s) > 0 && (*s)[0] == c
	if found {
		*s = (*s)[1:]
	}
	return found
}

func (s *scanner) readQuestion() (q Question, ok bool) {
	if !s.skip('{') {
		return q, false
	}
	for more := true; more; more = s.skip(',') {
		switch field, _ := s.readName(); {
		case field == "skill" && s.skip(':'):
			q.Skill, ok = s.readName()
		case field == "item" && s.skip(':'):
			q.Item, ok = s.readName()
		case field == "skills" && s.skip(':'):
			q.Skills, ok = s.readSkills()
		default:
			ok = false
		}
		if !ok {
			return q, false
		}
	}
	return q, s.skip('}')
}

// readSkills reads a list of one or more names, none of which may be empty.
func (s *scanner) readSkills() (list SkillList, ok bool) {
	if !s.skip('[') {
		return "", false
	}
	var names []string
	for more := true; more; more = s.skip(',') {
		name, ok := s.readName()
		if !ok || name == "" {
			return "", false
		}
		names = append(names, name)
	}
	return NewSkillList(names...), s.skip(']')
}

// readName reads a string without escapes, or the leading digits of a number.
func (s *scanner) readName() (name string, ok bool) {
	if s.skip('"') {
		name, rest, ok := strings.Cut(string(*s), `"`)
		*s = scanner(rest)
		return name, ok && !strings.ContainsFunc(name, needsDecoding)
	}
	rest := strings.TrimLeft(string(*s), "0123456789")
	name = string((*s)[:len(*s)-len(rest)])
	*s = scanner(rest)
	return name, name != ""
}
