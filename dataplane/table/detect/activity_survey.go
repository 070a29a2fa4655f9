package detect

import (
	"maps"
	"slices"
	"strings"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// Keys of an xAPI account.
const (
	accountName = "actor.account.name"
	accountSite = "actor.account.homePage"
)

// agentIdentifiers returns the keys that can identify the actor of an xAPI statement.
func agentIdentifiers() []string {
	return []string{"actor.mbox", accountName, "actor.mbox_sha1sum", "actor.openid"}
}

// NormalSite returns the form in which the homePage values of xAPI accounts are compared. One site may be written with another
// scheme, letter case or final slash.
func NormalSite(site string) string {
	site = strings.ToLower(strings.TrimSpace(site))
	site = strings.TrimPrefix(strings.TrimPrefix(site, "https://"), "http://")
	return strings.TrimRight(site, "/")
}

// IsUngradedActivity reports whether the keys are those of an xAPI statement or a Caliper event without a grade.
func IsUngradedActivity(keys []string) bool {
	isActivity := IsCaliper(keys) || (slices.Contains(keys, "verb.id") && slices.Contains(keys, "actor"))
	isGrade := func(key string) bool {
		return key == "result.success" || key == "result.score" || key == "generated.scoreGiven"
	}
	return isActivity && !slices.ContainsFunc(keys, isGrade)
}

// hasAlternative reports whether an expression has alternatives, and a row has all columns of one of them.
func hasAlternative(row []string, expression string) bool {
	if !schema.HasAlternatives(expression) {
		return false
	}
	return slices.ContainsFunc(schema.Alternatives(expression), func(alternative string) bool {
		return HasNames(row, [schema.NumFields]string{alternative})
	})
}

// An ActivitySurvey chooses the columns of an xAPI or Caliper log from all its records. Each record may express the student, the
// result and the time in another way, so the first records are not enough.
type ActivitySurvey struct {
	isCaliper bool
	guess     settings.Columns // the columns that were guessed from the header
	keys      []string         // the surveyed keys; key k is read as schema.Field k
	results   []string         // the expressions that can hold a result, the preferred first
	graded    []keySet         // the keys of each expression in results

	shapes    map[keySet]bool // the keys that have a value, for each kind of record with a result
	firstSite string
	manySites bool
	kinds     map[string]bool // up to two values of ActivityColumn in records with a result
	kindField int             // index of ActivityColumn in keys
}

// keySet has a bit for each of ActivitySurvey.keys.
type keySet uint32

// NewActivitySurvey returns a survey for a log with the given header, or nil if the log is neither xAPI nor Caliper.
func NewActivitySurvey(header []string) *ActivitySurvey {
	s := &ActivitySurvey{shapes: map[keySet]bool{}, kinds: map[string]bool{}}
	var isXAPI bool
	s.guess, isXAPI = xapiColumns(header)
	if !isXAPI {
		s.guess, s.isCaliper = caliperColumns(header)
	}
	switch {
	case isXAPI:
		s.results = []string{"result.success", "result.score.scaled", "result.score.raw + result.score.max"}
		s.keys = slices.Concat([]string{"verb.id", "object.id", "id", "timestamp", "stored", accountSite}, agentIdentifiers())
	case s.isCaliper:
		s.results = []string{"generated.scoreGiven + generated.maxScore"}
		s.keys = []string{
			"action", "eventTime", "id", "object.id", "object.count", "object.endedAtTime", "object.startedAtTime",
			"object.assignee.id", "object.assignee", "object.assignable.id", "object.assignable", "object.assignable.type",
		}
		s.kindField = len(s.keys) - 1
	default:
		return nil
	}
	s.keys = append(s.keys, schema.OperandNames(s.results...)...)
	for _, result := range s.results {
		s.graded = append(s.graded, s.keysOf(result))
	}
	return s
}

// Names returns the column expressions whose values Add expects.
func (s *ActivitySurvey) Names() (names [schema.NumFields]string) {
	const required = 2 // the first keys occur in every record, and identify the logs in a directory
	for k, key := range s.keys {
		names[k] = key
		if k >= required {
			names[k] = schema.OrEmpty(key)
		}
	}
	return names
}

// keysOf returns the set of keys that an expression uses.
func (s *ActivitySurvey) keysOf(expression string) (set keySet) {
	for _, name := range schema.OperandNames(expression) {
		set |= 1 << slices.Index(s.keys, name)
	}
	return set
}

// Add records which keys have a value in a record. It also notes the record's kind of activity, and whether its account
// is at another site than the first account. It ignores records without a result.
func (s *ActivitySurvey) Add(v *schema.Values) {
	var shape keySet
	site := ""
	for k, key := range s.keys {
		if value.Missing(v[k]) {
			continue
		}
		shape |= 1 << k
		if key == accountSite {
			site = v[k]
		}
	}
	hasResult := slices.ContainsFunc(s.graded, func(result keySet) bool { return shape&result == result })
	if !hasResult {
		return
	}

	s.shapes[shape] = true
	kind := v[s.kindField]
	if len(s.kinds) < 2 && !s.kinds[kind] && !value.Missing(kind) {
		s.kinds[strings.Clone(kind)] = true
	}
	switch {
	case site == "", site == s.firstSite, s.manySites: // nothing new
	case s.firstSite == "":
		s.firstSite = strings.Clone(site)
	default:
		s.manySites = NormalSite(site) != NormalSite(s.firstSite)
	}
}

// Kinds returns up to two distinct values of ActivityColumn in the records with a result, sorted.
func (s *ActivitySurvey) Kinds() []string { return slices.Sorted(maps.Keys(s.kinds)) }

// Refine replaces the columns in c that were guessed from the header with columns that fit all surveyed records. It
// keeps any column that differs from the guess, such as a user's choice. It does nothing if no record had a result.
func (s *ActivitySurvey) Refine(c *settings.Columns) {
	if len(s.shapes) == 0 {
		return
	}
	var found settings.Columns
	if s.isCaliper {
		found = s.gradeColumns()
	} else {
		found = s.statementColumns()
	}

	guess := s.guess
	if c.Skill == guess.Skill && guess.Skill == guess.Item { // each item is its own skill
		c.Skill = found.Item
	}
	replace := func(column *string, guessed, better string) {
		if *column == guessed && better != "" {
			*column = better
		}
	}
	replace(&c.Student, guess.Student, found.Student)
	replace(&c.Item, guess.Item, found.Item)
	replace(&c.Correct.Column, guess.Correct.Column, found.Correct.Column)
	replace(&c.Time, guess.Time, found.Time)
	replace(&c.ID, guess.ID, found.ID)
	if c.ID == found.ID {
		c.Updated = found.Updated
	}
}

// statementColumns returns the columns of xAPI statements.
func (s *ActivitySurvey) statementColumns() settings.Columns {
	// The guessed identifier comes first, so that an actor with several identifiers keeps its ID.
	identifiers := append([]string{s.guess.Student}, agentIdentifiers()...)
	// An account name is unique only within its site, so prefer the site and name to the name alone.
	if s.manySites {
		const siteAndName = accountSite + schema.JoinOperator + accountName
		identifiers = slices.Insert(identifiers, slices.Index(identifiers, accountName), siteAndName)
	}
	return settings.Columns{
		Student: s.cover(identifiers...),
		Item:    "object.id",
		Correct: settings.Correct{Column: s.cover(s.results...)},
		Time:    s.cover("timestamp", "stored"),
		ID:      s.cover("id"),
	}
}

// gradeColumns returns the columns of Caliper GradeEvents. The answer is the attempt, and each event is a revision of its grade.
func (s *ActivitySurvey) gradeColumns() settings.Columns {
	c := settings.Columns{
		Student: s.cover("object.assignee.id", "object.assignee"),
		Item:    s.cover("object.assignable.id", "object.assignable"),
		Correct: settings.Correct{Column: s.cover(s.results...)},
		Time:    s.cover("object.endedAtTime", "object.startedAtTime", "eventTime"),
		ID:      s.cover("object.id", "id"),
	}
	if strings.HasPrefix(c.ID, "object.id") {
		c.Updated = "eventTime"
	}
	// A platform may give all attempts at an item the same ID, and number them.
	const numbered = "object.id + object.count"
	if s.cover(numbered, "object.id", "id") == numbered {
		c.ID = numbered
	}
	return c
}

// cover returns an expression such as "a || b" that has a value in as many surveyed records as possible. It takes the
// candidates in order, and keeps a candidate only if some record has it and has none of the earlier candidates. It
// returns "" if no record has any candidate.
func (s *ActivitySurvey) cover(candidates ...string) string {
	var needed []string
	uncovered := maps.Clone(s.shapes)
	for _, candidate := range candidates {
		keys := s.keysOf(candidate)
		before := len(uncovered)
		maps.DeleteFunc(uncovered, func(shape keySet, _ bool) bool { return shape&keys == keys })
		if len(uncovered) < before {
			needed = append(needed, candidate)
		}
	}
	return strings.Join(needed, schema.OrOperator)
}
