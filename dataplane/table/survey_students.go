package table

import (
	"context"
	"hash/maphash"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// placeholderOf returns the normalised placeholder, such as "anonymous", if id stands for an unknown student. It
// returns "" if id may identify a student.
func placeholderOf(id string) string {
	const nilUUID = "00000000-0000-0000-0000-000000000000"
	if id == "-1" || id == nilUUID {
		return id
	}
	name, _, _ := strings.Cut(id, "@")
	if strings.ContainsAny(name, "0123456789") {
		return "" // an id such as guest17 identifies one guest
	}
	name = value.Spelling(strings.Trim(name, "()[]<>"))
	switch name {
	case "anonymous", "anonymous user", "anonymoususer", "anonymous student", "anon", "anonym", "anonyme", "anónimo", "anônimo", "anonimo", "anoniem",
		"anonim", "anonyymi", "anonymní", "névtelen", "ανώνυμος", "ẩn danh", "مجهول", "אנונימי",
		"anonimowy", "анонимный", "аноним", "匿名", "익명",
		"guest", "guest user", "gast", "invité", "invitado", "convidado", "ospite", "гость", "ゲスト", "访客", "游客", "visitor",
		"unknown", "unknown user", "unbekannt", "inconnu", "desconocido", "undefined", "not set", "not logged in", "unauthenticated", "nobody",
		"no name", "deleted", "deleted user", "redacted", "hidden", "-", "--", "?":
		return name
	}
	return ""
}

// findPlaceholders returns the most frequent placeholder in the student column, and the total number of answers that
// have any placeholder.
func (r *Reader) findPlaceholders() (word string, rows int64) {
	var (
		wordAnswers    int64 // of the most frequent placeholder
		zeroAnswers    int64 // of the ID 0
		studentAnswers int64 // of the most active other student
	)
	for n, answers := range r.survey.answers {
		id := r.mask.ID(n)
		placeholder := placeholderOf(id)
		switch {
		case id == "0":
			zeroAnswers = answers
		case placeholder == "":
			studentAnswers = max(studentAnswers, answers)
		default:
			rows += answers
			if answers > wordAnswers {
				word = placeholder
				wordAnswers = answers
			}
		}
	}
	// Moodle and WordPress write 0 for visitors, but research datasets number their students from 0. So 0 counts as a
	// placeholder only if it has far more answers than any other student.
	// It needs three times the answers of the most active other student, and a fifth of all answers.
	zeroDominates := studentAnswers > 0 && zeroAnswers >= 3*studentAnswers && 5*zeroAnswers >= r.Stats.Kept
	if rows == 0 && zeroDominates {
		return "0", zeroAnswers
	}
	return word, rows
}

// countCaseVariants counts the student IDs that would be duplicates if letter case, character width and a final period
// were ignored. A group of n such IDs counts as n−1.
func (r *Reader) countCaseVariants() int {
	var hashes []uint64
	seed := maphash.MakeSeed()
	for n, answers := range r.survey.answers {
		id := r.mask.ID(n)
		if answers == 0 || literal.IsWhole(id) || placeholderOf(id) != "" {
			continue
		}
		folded := norm.NFKC.String(id)
		folded = strings.ToLower(strings.TrimRight(folded, "."))
		hashes = append(hashes, maphash.String(seed, folded))
	}
	slices.Sort(hashes)
	distinct := len(slices.Compact(hashes))
	return len(hashes) - distinct
}

// GuessStudent checks the values of the student column that was guessed from a file's header. If the column identifies
// nobody, like Email in an anonymous form, it returns the next best column that identifies students. Otherwise it
// returns c.Student.
func GuessStudent(ctx context.Context, f decode.File, header []string, c settings.Columns) string {
	header = slices.Clone(header)
	wide := NewMapper(c, nil, Bounds{}).isWide()
	column := c.Student
	for column != "" {
		if !hasOnlyPlaceholders(ctx, &f, column) {
			return column
		}
		k := slices.Index(header, column)
		if k < 0 {
			break
		}
		header[k] = "" // guess again without this column
		guess := detect.GuessColumns(header)
		if wide {
			guess, _ = detect.GuessWide(header)
		}
		column = guess.Student
	}
	return c.Student
}

// hasOnlyPlaceholders reports whether all values of a column are placeholders or missing. It returns false on a read
// error, which the import reports later.
func hasOnlyPlaceholders(ctx context.Context, f *decode.File, column string) bool {
	scan := f.ColumnScanner(ctx, [schema.NumFields]string{schema.FieldStudent: column})
	nobody := true
	err := scan(column, func(id string) bool {
		id = value.Name(id)
		nobody = value.Missing(id) || placeholderOf(id) != ""
		return nobody
	})
	return nobody && err == nil
}
