package table

import (
	"errors"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/schema"
)

// For a problem with several questions, Open edX sends a statement for each question, and a parent statement with their total.
const (
	parentType   = "GroupActivity"
	parentReason = "the xAPI statement (GroupActivity) sums up the statements of a problem's questions"
)

// isParent reports whether a row is a parent statement, which holds the total of a problem's questions.
func isParent(v *schema.Values) bool {
	return strings.TrimSpace(v[schema.FieldObjectType]) == parentType
}

// statementSurvey holds the result of a preliminary pass over xAPI statements.
type statementSurvey struct {
	typeColumn string
	siteColumn string
	voided     voidedStatements
	hasParents bool
	hasSites   bool
}

// add records a statement. v has the mapping of statementColumns, so FieldStudent holds the verb and FieldItem holds
// the object.
func (s *statementSurvey) add(_ *Mapper, v *schema.Values) {
	s.voided.add(v[schema.FieldID], v[schema.FieldStudent], v[schema.FieldItem])
	s.hasParents = s.hasParents || isParent(v)
	s.hasSites = s.hasSites || v[schema.FieldSite] != ""
}

// errNoVerbs ends the survey of a log that has no verbs.
var errNoVerbs = errors.New("the rows do not contain an xAPI verb")

// surveyStatements prepares the reader for a log with the columns of xAPI. It finds voided statements, and adds the unmapped
// columns that identify parent statements and the sites of accounts.
func (r *Reader) surveyStatements(read func(*Reader) error) error {
	c, ok := statementColumns(r.c)
	if !ok {
		return nil
	}
	siteColumn := r.prepareAccounts()
	found, err := r.findStatements(c, siteColumn, read)
	if err != nil {
		return err
	}
	if len(found.voided.targets) > 0 {
		r.voided = &found.voided
		r.names[schema.FieldStatement] = c.ID
	}
	if found.hasParents && !r.Rules.Before(schema.IdentityRules) && !r.keepsParents() {
		r.parents = true
		r.names[schema.FieldObjectType] = found.typeColumn
	}
	if found.hasSites {
		r.names[schema.FieldSite] = found.siteColumn
	}
	return nil
}

// findStatements makes the preliminary pass over the statements, with the mapping c from statementColumns. It also
// reads the object type and, unless site is empty, the site column. A database table may spell these two columns in
// lower case, or lack them. The read then fails before its first row. findStatements therefore tries each column as
// written, in lower case, and omitted.
func (r *Reader) findStatements(c settings.Columns, site string, read func(*Reader) error) (*statementSurvey, error) {
	spellings := func(name string) []string { return slices.Compact([]string{name, strings.ToLower(name), ""}) }
	found := &statementSurvey{voided: voidedStatements{targets: map[string]bool{}, voiding: map[string]bool{}}}
	objectPath := strings.TrimSuffix(c.Item, "id")
	for _, typeColumn := range spellings(objectPath + "objectType") {
		for _, siteColumn := range spellings(site) {
			found.typeColumn = typeColumn
			found.siteColumn = siteColumn
			early := r.earlyReader(c, found.add)
			early.names[schema.FieldObjectType] = typeColumn
			early.names[schema.FieldSite] = siteColumn
			mayLackColumn, err := readStatements(early, read)
			if err != nil || !mayLackColumn {
				return found, err
			}
		}
	}
	return found, nil
}

// readStatements calls read with the preliminary reader. mayLackColumn is true if an input error occurred before the
// first row. Input errors are not returned, because they are either caused by the extra columns or occur again when the
// answers are read. The pass stops early if the first sampleRows rows are all rejected.
func readStatements(early *Reader, read func(*Reader) error) (mayLackColumn bool, err error) {
	const sampleRows = 1000
	early.FixedColumns = true
	early.Reject = func(lake.Reject) error {
		if early.Stats.Rows == sampleRows && early.Stats.Rejected == sampleRows {
			return errNoVerbs
		}
		return nil
	}
	err = read(early)
	if _, isInput := errors.AsType[*dataplane.InputError](err); isInput {
		return early.Stats.Rows == 0, nil
	}
	if errors.Is(err, errNoVerbs) {
		return false, nil
	}
	return false, err
}

// keepsParents reports whether data.filter asks for the parent statements.
func (m *Mapper) keepsParents() bool {
	return slices.ContainsFunc(m.filters, func(f rowFilter) bool { return f.keep && slices.Contains(f.listed, parentType) })
}

// clearStatementColumns removes the columns for parent statements and sites, which the next read may lack.
func (m *Mapper) clearStatementColumns() {
	m.parents = false
	m.names[schema.FieldObjectType] = ""
	m.names[schema.FieldSite] = ""
}

// withOptionalStatementColumns lets a file lack the columns for parent statements and sites.
func withOptionalStatementColumns(names [schema.NumFields]string) [schema.NumFields]string {
	for _, f := range []schema.Field{schema.FieldObjectType, schema.FieldSite} {
		if names[f] != "" {
			names[f] = schema.OrEmpty(names[f])
		}
	}
	return names
}
