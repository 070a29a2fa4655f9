package detect

import (
	"cmp"
	"slices"
	"strings"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/schema"
)

// xAPI and Caliper record all activity of a student, so rows without a result are skipped. Neither standard has a field
// for the skill. It is taken from an extension with a common skill name. Without such an extension, each item is its
// own skill.

// xapiColumns returns the columns of xAPI statements. ok is false for any other header.
func xapiColumns(header []string) (c settings.Columns, ok bool) {
	// An xAPI actor has exactly one of these identifiers. Choose the identifier that comes first in the header, which
	// is the one that the first statement uses. ActivitySurvey adds the identifiers of other statements.
	identifiers := agentIdentifiers()
	student := slices.IndexFunc(header, func(name string) bool { return slices.Contains(identifiers, name) })
	if student < 0 || !slices.Contains(header, "verb.id") || !slices.Contains(header, "object.id") {
		return c, false
	}

	result := firstColumn(header, []string{"result.success", "result.score.scaled"})
	if result == "" {
		result = joinColumns(header, "result.score.raw", "result.score.max")
	}
	return settings.Columns{
		Student: header[student],
		Item:    "object.id",
		Skill:   cmp.Or(skillExtension(header), "object.id"),
		Correct: settings.Correct{Column: result, Drop: []string{""}},
		Time:    firstColumn(header, []string{"timestamp", "stored"}),
		ID:      firstColumn(header, []string{"id"}),
	}, true
}

// IsCaliper reports whether the keys are those of a Caliper event.
func IsCaliper(header []string) bool {
	return slices.Contains(header, "eventTime") && slices.Contains(header, "action") && slices.Contains(header, "@context")
}

// caliperColumns returns the columns for the GradeEvents of Caliper 1.1 and 1.2. In these events, the actor is the
// grader and the object is the student's attempt. An entity is either an object with an id or a bare id. ok is false
// for any other header.
func caliperColumns(header []string) (c settings.Columns, ok bool) {
	entity := func(name string) string { return firstColumn(header, []string{name + ".id", name}) }
	c = settings.Columns{
		Student: entity("object.assignee"),
		Item:    entity("object.assignable"),
		Time:    "eventTime",
		ID:      firstColumn(header, []string{"id"}),
		Correct: settings.Correct{Column: joinColumns(header, "generated.scoreGiven", "generated.maxScore"), Drop: []string{""}},
	}
	c.Skill = cmp.Or(skillExtension(header), c.Item)
	isEvent := slices.Contains(header, "eventTime") && slices.Contains(header, "action")
	return c, isEvent && (c.Student != "" || IsCaliper(header))
}

// joinColumns returns the expression that joins the columns, or "" if the header lacks one of them.
func joinColumns(header []string, names ...string) string {
	if slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(header, name) }) {
		return ""
	}
	return strings.Join(names, schema.JoinOperator)
}

// skillExtension returns the extension that holds the skill, such as context.extensions.https://example.org/skill, or "".
func skillExtension(header []string) string {
	for _, name := range FieldNames()[schema.FieldSkill] {
		for _, key := range header {
			if !strings.Contains(key, "extensions.") {
				continue
			}
			lastPart := key[strings.LastIndexAny(key, "./#:")+1:]
			if LooseName(lastPart) == LooseName(name) && !isObject(key, header) {
				return key
			}
		}
	}
	return ""
}

// ActivityColumn returns the column that distinguishes answers from other graded activity, such as a completed quiz. It
// returns "" unless the header is from xAPI or Caliper.
func ActivityColumn(header []string) string {
	return firstColumn(header, []string{"verb.id", "object.assignable.type"})
}
