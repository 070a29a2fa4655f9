package table

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"cohort/dataplane/phrase"
	"cohort/dataplane/support/reword"
	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
)

// explain returns the error message for a fault: the reason, the setting that would handle the cell, and the cell's
// value. v is nil if the row could not be split into values. The message may quote the data, so it must not be stored
// in a lake.Reject.
func (m *Mapper) explain(fault *schema.Fault, v *schema.Values) string {
	text := reword.Stored(fault.Text)
	f := schema.Field(slices.Index(m.names[:], fault.Column)) // the field that is mapped to the fault's column, or -1
	if phrase.RaggedRow.OccursIn(fault.Text) {
		return text + "; quote values that contain the separator. If the rows differ only after the mapped columns, " +
			"remove the header row and set data.columns to positions, such as student: 1"
	}
	if v == nil || f < 0 {
		return text
	}
	cell := v[f]
	if f == schema.FieldCorrect && !m.Sequences && strings.Contains(cell, ",") && isAnswerList(cell) {
		return "the value is a list of answers: if each row holds a student's answers as comma-separated lists, set data.layout: sequences"
	}
	if fault.Column == "" {
		return text
	}

	if advice := m.advise(f, text, cell); advice != "" {
		text += "; " + advice
	}
	switch {
	case cell == "":
		return text
	case m.mayNameStudent(f, v):
		return schema.EndSentence(text) + " The value is not shown, because it may identify a student"
	}
	return schema.EndSentence(text) + fmt.Sprintf(" The value is %q", clipWords(cell))
}

// advise suggests a setting that would handle the rejected cell of field f. It returns "" if no advice on invalid text or
// answers applies and reason already names a setting.
func (m *Mapper) advise(f schema.Field, reason, cell string) string {
	key := "data." + schema.FieldKeys()[f]
	mayBePoints := literal.IsNumber(strings.Replace(cell, ",", ".", 1)) && cell[0] != '-'
	switch {
	case !utf8.ValidString(cell):
		return "correct the value in the source" // a text file has failed earlier, and no other source has an encoding
	case f == schema.FieldCorrect && mayBePoints && m.c.Correct.Right == "":
		return "if the values are points, set data.columns.correct.threshold to the minimum for a correct answer"
	case f == schema.FieldCorrect && m.c.Correct.Threshold > 1 && m.dividesScores():
		return "a threshold above 1 counts points, so remove the maximum from data.columns.correct, or set a threshold such as 0.5"
	case f == schema.FieldCorrect && cell == "" && m.c.Correct.Equals != "":
		return `to count them as incorrect, set wrong: "" and omit the key right`
	case f == schema.FieldCorrect && cell != "":
		return "data.columns.correct.wrong can list several failures, as in [A, B]. Use data.columns.correct.drop only " +
			"for rows that are not graded answers"
	case strings.Contains(reason, "data.columns."):
		return ""
	case reason == reword.Stored(notCompactText):
		return "correct the date, or drop the row with data.filter"
	case f == schema.FieldTime && literal.IsNumber(cell) && !isShortened(cell):
		return "check data.columns.time and data.columns.time_unit"
	case f == schema.FieldElapsed, f == schema.FieldOrder, f == schema.FieldUpdated:
		return "if it marks a missing value, list it in data.columns.missing; to ignore the column, remove " + key
	}
	return "if this is the wrong column, set " + key
}

// mayNameStudent reports whether the value of field f may identify a student, so that an error must not show it. That
// is the case if the value comes from a student column, looks like an email address, contains the ID of the row's
// student, or equals the ID of another student.
func (m *Mapper) mayNameStudent(f schema.Field, v *schema.Values) bool {
	if f == schema.FieldStudent || strings.Contains(v[f], "@") {
		return true
	}
	studentColumns := schema.OperandNames(m.names[schema.FieldStudent])
	for _, column := range schema.OperandNames(m.names[f]) {
		if slices.Contains(studentColumns, column) {
			return true
		}
	}

	cell := strings.ToLower(v[f])
	student := strings.ToLower(v[schema.FieldStudent])
	for id := range strings.SplitSeq(student, schema.NameSeparator) { // if the student ID joins several columns, check each part
		if containsID(cell, id) {
			return true
		}
	}
	if literal.IsWhole(cell) && len(cell) < distinctiveID {
		return false // such a short number is far more likely to be a score than a student id
	}
	for n := range m.mask.Len() {
		if strings.EqualFold(m.mask.ID(n), cell) {
			return true
		}
	}
	return false
}

// distinctiveID is the length in bytes from which a student ID is unlikely to occur in another value by chance.
const distinctiveID = 4

// containsID reports whether text contains a student ID. An ID shorter than distinctiveID must match a whole word or
// number, because an ID such as 1 occurs inside nearly every date.
func containsID(text, id string) bool {
	if len(id) >= distinctiveID {
		return strings.Contains(text, id)
	}
	if id == "" {
		return false
	}
	for start := 0; start+len(id) <= len(text); start++ {
		end := start + len(id)
		if text[start:end] != id {
			continue
		}
		startsWord := start == 0 || !sameClass(text[start-1], id[0])
		endsWord := end == len(text) || !sameClass(text[end], id[len(id)-1])
		if startsWord && endsWord {
			return true
		}
	}
	return false
}

// sameClass reports whether two bytes are both digits or both lower-case ASCII letters.
func sameClass(a, b byte) bool {
	within := func(low, high byte) bool { return low <= min(a, b) && max(a, b) <= high }
	return within('0', '9') || within('a', 'z')
}

// clipWords is like schema.ClipValue but cuts only at a space. A student ID must not be cut in half, because erasing
// that student would then fail to find it in the message.
func clipWords(s string) string {
	clipped := schema.ClipValue(s)
	if clipped == s {
		return s
	}
	isASCIISpace := func(r rune) bool { return r <= unicode.MaxASCII && unicode.IsSpace(r) }
	lastSpace := strings.LastIndexFunc(clipped, isASCIISpace)
	return clipped[:lastSpace+1] + "…"
}
