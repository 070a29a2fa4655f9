package table

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"cohort/dataplane/phrase"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// splitSkills parses a skill cell and stores its skills in m.skills. It splits the cell at value.ListSeparator and at
// data.columns.skill_separator. Without either separator, it recognises list syntax such as ['a', 'b']. It returns a
// fault only under the rules before schema.FormRules, which do not accept lists.
func (m *Mapper) splitSkills(text string) *schema.Fault {
	m.skills = m.skills[:0]
	hasDefaults := m.c.SkillSeparator == "" && m.c.Missing == nil
	if hasDefaults && ((m.digits && text != "") || literal.IsWhole(text)) { // fast path for a numeric skill ID
		m.skills = append(m.skills, text)
		return nil
	}
	if m.c.SkillSeparator == settings.OneSkill { // the whole cell is one skill, even if the source stores a list
		m.addSkill(strings.ReplaceAll(text, value.ListSeparator, ", "))
		return nil
	}
	if m.c.SkillSeparator == "" && strings.IndexByte(text, value.ListSeparator[0]) < 0 {
		if m.Rules.Before(schema.TimeRules) {
			m.addSkill(text)
			return nil
		}
		if isList := m.addListed(text); !isList {
			m.addSkill(text)
		}
		return nil
	}
	if m.Rules.Before(schema.FormRules) && strings.Contains(text, value.ListSeparator) {
		return m.fault(schema.FieldSkill, "holds an object or a list, not one value")
	}
	for part := range strings.SplitSeq(text, value.ListSeparator) {
		if m.c.SkillSeparator == "" {
			m.addSkill(part)
			continue
		}
		m.addSeparated(part)
	}
	return nil
}

// addSkill normalises text and appends it to m.skills. It skips missing values, spreadsheet errors and EdNet's tag for
// "no skill". It records a missing-value marker such as NA for ExplainUnskilled.
func (m *Mapper) addSkill(text string) {
	text = value.Name(text)
	switch {
	case m.IsMissing(text):
		if text != "" {
			m.markers[schema.FieldSkill] = text
		}
	case !m.Rules.Before(schema.FormRules) && isErrorCell(text): // not a skill
	case !m.Rules.Before(schema.TimeRules) && isNoSkillTag(text): // not a skill
	default:
		m.skills = append(m.skills, text)
	}
}

// isNoSkillTag reports whether text is -1, which marks an item without a skill in EdNet.
func isNoSkillTag(text string) bool { return text[0] == '-' && value.ID(text) == "-1" }

// isErrorCell reports whether text is a spreadsheet error value such as #REF!.
func isErrorCell(text string) bool {
	return text[0] == '#' && slices.Contains([]string{"#REF!", "#VALUE!", "#NAME?", "#DIV/0!", "#NULL!", "#NUM!"}, text)
}

// parseAnswer reports whether an answer is correct. If the row must be skipped, dropReason holds the reason,
// such as an ungraded answer, a question worth 0 points, or partial credit without a threshold.
func (m *Mapper) parseAnswer(v *schema.Values) (right bool, dropReason string, fault *schema.Fault) {
	text := v[schema.FieldCorrect]
	right, dropReason, fault = m.parseGrade(text, v[schema.FieldKey])
	if fault == nil || m.Rules.Before(schema.ExportRules) {
		return right, dropReason, fault
	}
	// parseGrade rejected the text. It may still be an unscored answer, a penalty, or points with their maximum.
	if reason := m.unscoredReason(text); reason != "" {
		return false, reason, nil
	}
	if m.isPenalty(text) {
		return false, "", nil
	}
	fraction, _ := new(detect.Question).Fraction(text)
	isScore := fraction != text && fraction != "" // such as "1 / 2"
	if isScore && m.c.Correct.Right == "" && m.c.Correct.Threshold <= 1 {
		points, maximum, _ := detect.CutScore(text)
		m.scores.add(points, maximum)
		return m.parseGrade(fraction, "")
	}
	return false, "", fault
}

// parseGrade interprets a word or a number that grades an answer, or compares a response with the answer key. The
// results are those of parseAnswer. A threshold above 1 counts points, so the values 1 and "true" then do not mean
// "correct".
func (m *Mapper) parseGrade(text, key string) (right bool, dropReason string, fault *schema.Fault) {
	c := &m.c.Correct
	switch {
	case text == "" && !c.EmptyIsWrong:
		return false, "", m.emptyAnswer()
	case c.Equals != "": // Equals names the answer key column
		if key == "" {
			return false, phrase.Empty.Format(c.Equals), nil
		}
		return strings.EqualFold(value.ID(text), value.ID(key)), "", nil
	case c.Right != "": // the job file defines its own words for right and wrong
		return m.compareAnswer(text)
	case c.Threshold <= 1 && (text == "1" || text == "0"):
		return text == "1", "", nil
	}

	acceptsWords := c.Threshold <= 1 // a higher threshold counts points
	if right, known := value.Answer(text); known && acceptsWords {
		if !m.Rules.Before(schema.FormRules) || text == "true" || text == "false" {
			return right, "", nil
		}
	}
	if right, isAnswer, known := tutorOutcome(text); known && acceptsWords && !m.Rules.Before(schema.TimeRules) {
		if !isAnswer {
			dropReason = m.names[schema.FieldCorrect] + " is " + text
		}
		return right, dropReason, nil
	}
	credit, isCredit := parseCredit(text, c.Threshold)
	isInfinite := math.IsInf(credit, 0) && !m.Rules.Before(schema.MarkerRules) // R writes Inf after a division by 0
	if isCredit && !isInfinite && !m.Rules.Before(schema.FormRules) {
		if c.Threshold != 0 {
			m.scores.credit = max(m.scores.credit, credit)
			m.scores.isHigh = credit >= minPoints
			return credit >= c.Threshold, "", nil
		}
		if (credit == 0 || credit == 1) && !m.Rules.Before(schema.CheckedRules) {
			return credit == 1, "", nil // 1 or 0 in another notation, such as 1E+00 or 100%
		}
		return false, m.names[schema.FieldCorrect] + " is partial credit", nil
	}
	return false, "", m.unknownGradeFault()
}

// unknownGradeFault returns the fault of a row whose answer is neither a known word nor a score.
func (m *Mapper) unknownGradeFault() *schema.Fault {
	if m.Rules.Before(schema.FormRules) {
		return m.fault(schema.FieldCorrect, `the value is neither "1" (right) nor "0" (wrong)`)
	}
	fault := m.fault(schema.FieldCorrect,
		"the value is neither 1 nor 0, nor a word such as true or false: say data.columns.correct: {column: %s, right: …, wrong: …}",
		m.c.Correct.Column)
	if !m.Rules.Before(schema.TimeRules) {
		fault.Text += ", or equals: COLUMN where another column has the right answer"
	}
	return fault
}

// emptyAnswer returns the fault of a row without an answer.
func (m *Mapper) emptyAnswer() *schema.Fault {
	fault := m.fault(schema.FieldCorrect, "%s", phrase.Empty.Format("the answer"))
	if !m.Rules.Before(schema.TimeRules) {
		fault.Text += fmt.Sprintf(`: data.columns.correct: {column: %s, drop: [""]} leaves such rows out`, m.names[schema.FieldCorrect])
	}
	return fault
}

// compareAnswer compares an answer with the job file's words for right and wrong. An exact match takes precedence over
// a case-insensitive match.
func (m *Mapper) compareAnswer(text string) (right bool, dropReason string, fault *schema.Fault) {
	c := &m.c.Correct
	switch {
	case text == c.Right:
		return true, "", nil
	case text == c.Wrong, slices.Contains(c.AlsoWrong, text):
		return false, "", nil
	}

	resembles := func(word string) bool { return strings.EqualFold(text, word) }
	resemblesRight := resembles(c.Right)
	resemblesWrong := resembles(c.Wrong) || slices.ContainsFunc(c.AlsoWrong, resembles)
	if resemblesRight != resemblesWrong && !m.Rules.Before(schema.FormRules) {
		return resemblesRight, "", nil
	}
	wrong := []string{strconv.Quote(c.Wrong)}
	for _, word := range c.AlsoWrong {
		wrong = append(wrong, strconv.Quote(word))
	}
	return false, "", m.fault(schema.FieldCorrect, "the value is neither %q (right) nor %s (wrong)", c.Right, strings.Join(wrong, ", "))
}

// parseCredit parses partial credit and reports whether it is valid. If threshold is 0 (not set), the credit must be
// between 0 and 1. Otherwise it may be any non-negative number. A percentage is converted to a fraction unless the
// threshold is above 1.
func parseCredit(text string, threshold float64) (float64, bool) {
	number, isPercent := strings.CutSuffix(text, "%")
	number = strings.Replace(strings.TrimSpace(number), ",", ".", 1)
	credit, err := strconv.ParseFloat(number, 64)
	if isPercent && threshold <= 1 {
		credit /= 100
	}
	inRange := credit >= 0 && (threshold > 0 || credit <= 1)
	return credit, err == nil && inRange
}
