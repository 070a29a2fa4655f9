package table

import (
	"regexp"
	"strings"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/schema"
)

// An xAPI statement cannot be deleted. Instead, it is cancelled by another statement that has the verb "voided" and
// refers to its ID (xAPI 1.0.3, part two, section 2.3.2).

// Reasons why a statement is left out.
const (
	voidedReason  = "another xAPI statement voids it"
	voidingReason = "it voids another xAPI statement"
)

// xapiColumn matches a column of a statement. Its groups are the path to the statement, and the separator of nested keys.
var xapiColumn = regexp.MustCompile(`^(.*[._])?(?:actor([._])(?:mbox|account|openid|name)|result([._])(?:success|score|response))`)

// voidedStatements holds the lower-case IDs of voided and voiding statements.
type voidedStatements struct {
	targets map[string]bool // IDs of the voided statements; a value becomes true once that statement has been read
	voiding map[string]bool
}

// reason returns why the statement with this ID is left out, or "". It also marks a voided statement as read, for
// UnreadVoided. s may be nil.
func (s *voidedStatements) reason(id string) string {
	if s == nil {
		return ""
	}
	id = statementID(id)
	_, isVoided := s.targets[id]
	if isVoided {
		s.targets[strings.Clone(id)] = true
	}
	switch {
	case s.voiding[id]:
		return voidingReason
	case isVoided:
		return voidedReason
	}
	return ""
}

func statementID(text string) string { return strings.ToLower(strings.TrimSpace(text)) }

// add records a statement if its verb is "voided". object is then the ID of the voided statement.
func (s *voidedStatements) add(id, verb, object string) {
	id = statementID(id)
	object = statementID(object)
	if object == "" || !strings.HasSuffix(strings.TrimSpace(verb), "/verbs/voided") {
		return
	}
	s.targets[strings.Clone(object)] = false
	if id != "" {
		s.voiding[strings.Clone(id)] = true
	}
}

// statementColumns returns a mapping that reads a statement's verb as the student, its object as the item and its ID as
// the ID. ok is false if the columns in c are not xAPI columns.
func statementColumns(c settings.Columns) (_ settings.Columns, ok bool) {
	for _, name := range schema.OperandNames(c.Student, c.Correct.Column) {
		parts := xapiColumn.FindStringSubmatch(name)
		if parts == nil {
			continue
		}
		path := parts[1]
		separator := parts[2] + parts[3] // only one of these groups matches
		return settings.Columns{
			Student: path + "verb" + separator + "id",
			Item:    path + "object" + separator + "id",
			ID:      path + "id",
		}, true
	}
	return c, false
}

// UnreadVoided returns the number of voided statements that were not among the rows that the last call to Resolve read.
func (m *Mapper) UnreadVoided() (n int) {
	if m.voided == nil {
		return 0
	}
	for _, wasRead := range m.voided.targets {
		if !wasRead {
			n++
		}
	}
	return n
}
