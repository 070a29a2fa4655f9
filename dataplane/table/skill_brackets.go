package table

import (
	"strings"

	"cohort/dataplane/table/schema"
)

// addSeparated adds the skills in a text that data.columns.skill_separator divides.
//
// A single cell does not show whether [area] is a list of one skill or a name in brackets. Brackets around a whole name
// are therefore removed too, so that [area], [area;angle] and [area];[angle] have the same skill area.
func (m *Mapper) addSeparated(text string) {
	if m.Rules.Before(schema.IdentityRules) {
		for skill := range strings.SplitSeq(strings.Trim(text, "[](){}"), m.c.SkillSeparator) {
			m.addSkill(strings.Trim(skill, ` '"`))
		}
		return
	}
	for skill := range strings.SplitSeq(withoutEnclosingBrackets(text), m.c.SkillSeparator) {
		m.addSkill(strings.Trim(withoutEnclosingBrackets(skill), ` '"`))
	}
}

// withoutEnclosingBrackets removes the pairs of brackets that enclose the whole text, including R's c("a", "b").
func withoutEnclosingBrackets(text string) string {
	for {
		trimmed := strings.Trim(text, " ")
		if strings.HasPrefix(trimmed, `c("`) {
			trimmed = trimmed[1:]
		}
		if !isEnclosed(trimmed) {
			return text
		}
		text = trimmed[1 : len(trimmed)-1]
	}
}

// isEnclosed reports whether the last byte of a text closes a bracket that its first byte opens. Brackets in a list of
// quoted names need not be balanced.
func isEnclosed(text string) bool {
	const opening, closing = "[({", "])}"
	last := len(text) - 1
	if last < 1 {
		return false
	}
	kind := strings.IndexByte(opening, text[0])
	if kind < 0 || text[last] != closing[kind] {
		return false
	}
	depth := 0
	for k := range last {
		switch text[k] {
		case opening[kind]:
			depth++
		case closing[kind]:
			depth--
		}
		if depth == 0 { // the first bracket closes early, unless this bracket is part of a quoted name
			hasQuotedNames := isQuote(text[1]) && isQuote(text[last-1])
			// A bracket that directly follows a quote ends an inner list, as in ['a'],['b'].
			return hasQuotedNames && !isQuote(text[k-1])
		}
	}
	return true
}

func isQuote(c byte) bool { return c == '\'' || c == '"' }
