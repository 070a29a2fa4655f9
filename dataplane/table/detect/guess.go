// Package detect recognises a log's columns and layout from its header or its first lines.
package detect

import (
	"math"
	"slices"
	"strings"

	"cohort/dataplane/format/jsonrow"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/schema"
)

// FieldNames returns the common column names for each field, the most reliable first. They are compared without regard
// to spaces, punctuation and letter case.
func FieldNames() [schema.NumFields][]string {
	return [schema.NumFields][]string{
		schema.FieldStudent: {
			"user_id", "student_id", "anon student id", "learner_id", "uid", "user", "student", "learner", "username", "actor",
			"Schüler", "Schülerin", "Schüler-ID", "Lernende", "Nutzer", "élève", "alumno", "estudiante",
		},
		schema.FieldItem: {
			"problem_id", "item_id", "question_id", "exercise_id", "problem name", "item", "question", "problem", "exercise", "task",
			"Aufgabe", "Aufgaben-ID", "Frage", "exercice", "ejercicio", "pregunta",
		},
		schema.FieldSkill: {
			"skill_id", "skill", "kc_id", "kc", "KC (Default)", "concept_id", "concept", "skill_name", "knowledge component", "skills", "kcs", "concepts", "tags",
			"topic_id", "topic", "Kompetenz", "Thema", "Fähigkeit", "compétence", "competencia", "tema",
		},
		schema.FieldCorrect: {
			"correct", "is_correct", "answered_correctly", "correctness", "outcome", "right", "result", "response_correct",
			"richtig", "korrekt", "Ergebnis", "réponse correcte", "correcto",
		},
		schema.FieldTime: {
			"timestamp", "answered_at", "submitted_at", "created_at", "time", "datetime", "start_time", "date", "order_id", "ts",
			"Zeit", "Zeitpunkt", "Zeitstempel", "Datum", "heure", "fecha", "hora",
		},
	}
}

// GuessColumns guesses the column mapping from a header. Fields without a matching name stay empty.
func GuessColumns(header []string) settings.Columns {
	return GuessOtherColumns(header, func(*settings.Columns) {})
}

// GuessOtherColumns is like GuessColumns, for a user who has named some columns. The callback must overwrite the
// guesses with the user's choices. If the mapping is still incomplete and the header matches a known export format,
// that format's columns replace the guesses.
func GuessOtherColumns(header []string, set func(*settings.Columns)) settings.Columns {
	c := guessByNames(header)
	set(&c)
	required := []string{c.Student, c.Skill, c.Correct.Column, c.Time}
	isIncomplete := slices.ContainsFunc(required, func(name string) bool { return name == "" || isObject(name, header) })
	if !isIncomplete {
		return c
	}
	for _, format := range []func([]string) (settings.Columns, bool){stepColumns, xapiColumns, caliperColumns} {
		if known, ok := format(header); ok {
			set(&known)
			return known
		}
	}
	return c
}

// isObject reports whether a JSON key has nested keys in header.
func isObject(key string, header []string) bool {
	key += "."
	return slices.ContainsFunc(header, func(name string) bool { return strings.HasPrefix(name, key) })
}

// guessByNames guesses the columns from their names. It first tries the default columns and DataShop's transaction
// export. Otherwise it gives each field the column with the most reliable of its FieldNames, and uses no column twice.
func guessByNames(header []string) settings.Columns {
	if known := settings.DefaultColumns(); HasNames(header, schema.NamesOf(known)) {
		return known
	}
	if c, ok := transactionColumns(header); ok {
		return c
	}

	var found [schema.NumFields]string
	present := map[string]bool{} // spares most calls of MatchColumn, which is slow
	for _, name := range header {
		present[LooseName(name)] = true
	}
	for f, names := range FieldNames() {
		for _, name := range names {
			if !present[LooseName(name)] {
				continue
			}
			k := MatchColumn(name, header)
			if k < 0 {
				continue
			}
			column := jsonrow.UnwrapTyped(header[k], header)
			if !slices.Contains(found[:], column) {
				found[f] = column
				break
			}
		}
	}
	return settings.Columns{
		Student: found[schema.FieldStudent],
		Item:    found[schema.FieldItem],
		Skill:   found[schema.FieldSkill],
		Correct: settings.Correct{Column: found[schema.FieldCorrect]},
		Time:    joinClock(found[schema.FieldTime], header),
	}
}

// MaximumColumn returns the column with the maximum points, if the name of the given column says that it holds points.
// Otherwise it returns "".
func MaximumColumn(column string, header []string) string {
	maximum := firstColumn(header, []string{
		"max_score", "maximum score", "score_max", "max_points", "maximum points", "points possible", "possible points", "max_mark", "max_grade", "out of",
	})
	holdsPoints := containsAny(LooseName(column), "score", "points", "mark", "grade")
	if !holdsPoints || MatchColumn(column, header) < 0 {
		return ""
	}
	return maximum
}

// joinClock returns an expression such as "date + time" if the guessed time column is one of two columns that hold the
// date and the time of day. Otherwise it returns the guessed column unchanged.
func joinClock(guessed string, header []string) string {
	pairs := [][2]string{{"date", "time"}, {"date", "hour"}, {"Datum", "Uhrzeit"}, {"Datum", "Zeit"}, {"date", "heure"}, {"fecha", "hora"}}
	for _, pair := range pairs {
		day := MatchColumn(pair[0], header)
		clock := MatchColumn(pair[1], header)
		if day >= 0 && clock >= 0 && (guessed == header[day] || guessed == header[clock]) {
			return header[day] + schema.JoinOperator + header[clock]
		}
	}
	return guessed
}

// GuessHeader scores how likely a row is to be the header when no column names are given. A row with a student, a skill
// and an answer column scores math.MaxInt. Otherwise each recognised column adds ColumnScore, and the number of fields
// breaks ties.
func GuessHeader(row []string) int {
	c := GuessColumns(row)
	if c.Student != "" && c.Skill != "" && c.Correct.Column != "" {
		return math.MaxInt // prefer this row even if a later header has more columns
	}
	score := len(row)
	for _, name := range []string{c.Student, c.Item, c.Skill, c.Correct.Column, c.Time} {
		if name != "" {
			score += ColumnScore
		}
	}
	return score
}
