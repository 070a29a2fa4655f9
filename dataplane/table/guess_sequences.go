package table

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// areAnswerLists reports whether cells are comma-separated lists of outcomes. Some list must have three elements,
// because 1,0 may be a number with a decimal comma.
func areAnswerLists(cells []string) bool {
	hasLongList := false
	for _, cell := range cells {
		if !isAnswerList(cell) {
			return false
		}
		hasLongList = hasLongList || strings.Count(cell, ",") > 1
	}
	return hasLongList
}

// isAnswerList reports whether every comma-separated element of a cell is an outcome or padding.
func isAnswerList(cell string) bool {
	for _, element := range splitBracketed(cell) {
		element = strings.TrimSpace(element)
		_, known := value.Answer(element)
		if !known && element != schema.Padding {
			return false
		}
	}
	return true
}

// splitBracketed splits a comma-separated list. It removes the brackets and quotes of a list such as ['a', 'b'].
func splitBracketed(text string) []string {
	inside, _, ok := insideBrackets(strings.TrimSpace(text))
	if !ok {
		return strings.Split(text, ",")
	}
	elements := strings.Split(inside, ",")
	for k := range elements {
		elements[k] = strings.Trim(elements[k], ` '"`)
	}
	return elements
}

// joinedSkills matches the skills of one answer as pyKT writes them, such as 4_17.
var joinedSkills = regexp.MustCompile(`(^|,)\d+(_\d+)+(,|$)`)

// GuessSequences reports whether the cells of a log hold lists of answers. If so, it also returns c with the columns of
// the "sequences" layout.
func GuessSequences(ctx context.Context, f decode.File, header []string, c settings.Columns) (_ settings.Columns, ok bool) {
	const rows = 20
	names := [schema.NumFields]string{schema.FieldStudent: c.Student}
	var lists, outcomes []string // the columns that hold lists, and the columns that hold lists of outcomes
	hasJoinedSkills := map[string]bool{}
	for _, column := range sampleColumns(ctx, &f, names, detect.ValueColumns(header), rows) {
		if slices.ContainsFunc(column.values, func(cell string) bool { return strings.Contains(cell, ",") }) {
			lists = append(lists, column.name)
			hasJoinedSkills[column.name] = slices.ContainsFunc(column.values, joinedSkills.MatchString)
		}
		if areAnswerLists(column.values) {
			outcomes = append(outcomes, column.name)
		}
	}

	// For each field, prefer the column that c already names, and then the usual names of list columns.
	correct := firstOf(outcomes, c.Correct.Column, "responses", "response", "corrects", "answers", "labels", "outcomes", "results", "correct_seq")
	if c.Correct.Column == "" && len(outcomes) == 1 {
		correct = outcomes[0]
	}
	mapsOtherColumn := c.Correct.Column != "" && detect.MatchColumn(c.Correct.Column, outcomes) < 0
	if correct == "" || mapsOtherColumn {
		return c, false
	}

	c.Correct.Column = correct
	c.Item = firstOf(lists, c.Item, "questions", "question_ids", "problems", "problem_ids", "items", "item_ids", "exercises", "question_seq")
	c.Skill = firstOf(lists, c.Skill, "skill_ids", "concept_ids", "kc_ids", "topics", "skill_seq", "concept_seq")
	c.Time = firstOf(lists, c.Time, "timestamps", "dates", "time_seq")
	if c.Time == "" {
		c.Time = schema.ColumnRow
	}
	if hasJoinedSkills[c.Skill] && c.SkillSeparator == "" {
		c.SkillSeparator = "_"
	}
	return c, true
}

// firstOf returns the first of the names that is among the columns, or "".
func firstOf(columns []string, names ...string) string {
	found := detect.MatchColumns(columns, names...)
	if len(found) == 0 {
		return ""
	}
	return found[0]
}
