package student

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"cohort/dataplane/table/value"
)

// An erasure cannot be undone, so a list is rejected if one of its values may be something other than an ID. The rules
// describe IDs, and know no particular program's layout.

// Advice for a rejected list.
const (
	adviseHeader = `begin the file with the line "student"`
	adviseQuotes = "If this is an ID, list one ID per line and put this ID in double quotes"
	adviseLayout = "save only the IDs, one per line, or save the table as CSV with a header. " + adviseQuotes
)

// checkNotLayout returns an error if an unquoted value may belong to the layout of a printed table. column is the name in
// the header, or "".
func checkNotLayout(text, column string) error {
	if column != "" && strings.EqualFold(text, column) {
		return fmt.Errorf("%q repeats the header: delete this line. %s", text, adviseQuotes)
	}
	if isLayout(text) {
		return fmt.Errorf("%q looks like part of a printed table or a note, not like an ID: %s", text, adviseLayout)
	}
	return nil
}

// isLayout reports whether a trimmed text is anything but words with single spaces between them. Examples are borders (----),
// aligned columns (0   ada), labels (id = 7, dtype: int64), footers ((3 rows)) and markup ('ada', [7], <td>).
func isLayout(text string) bool {
	if strings.IndexAny(text, `([<'`) == 0 || strings.Contains(text, ": ") {
		return true
	}
	words := strings.Split(joinIDParts(text), " ") // two spaces in a row give an empty word
	return slices.ContainsFunc(words, func(word string) bool { return !strings.ContainsFunc(word, isLetterOrDigit) })
}

// checkNotColumns returns an error if an unquoted line of a list without a header may have several columns. Nothing tells the
// ID auth0|7 from the row ada|7, or "pupil 7" from "ada 7". Words without digits, such as Ada Lovelace, are a name.
func checkNotColumns(text string) error {
	form := formOf(text)
	hasCodeAndSpace := form.isCode && form.hasSpace
	if !strings.Contains(text, "|") && !hasCodeAndSpace {
		return nil
	}
	return fmt.Errorf("%q may be one ID or several columns. If it has columns, save only the IDs, or save the table as CSV with a "+
		"header. If each line is one ID, %s", text, adviseHeader)
}

// formattedNumber matches a number with thousands separators or in full-width digits.
var formattedNumber = regexp.MustCompile(`^(\d{1,3}([,'’ \x{a0}\x{202f}]\d{3})+|[０-９]+)$`)

// checkNotFormatted returns an error for a number such as 1,004, which does not match the student 1004. Quotes do not remove the
// doubt, because spreadsheets add them.
func checkNotFormatted(id string) error {
	if !formattedNumber.MatchString(id) {
		return nil
	}
	return fmt.Errorf("%q may be a formatted number: write it in plain digits. If the ID has this form, pass it as an argument", id)
}

// columnName matches a text that ends like the name of a column, such as email or pupil_no.
var columnName = regexp.MustCompile(`(?i)(^|[ _-])(id|no|number|name|login|e?mail|account|pupil|student|user)s?$`)

// checkNotHeader returns an error if the first ID of a list without a header may be a title or an unknown column name. That
// is the case if it ends like a column name, if it has only words and is unlike most other IDs, or if only the others are numbers.
func checkNotHeader(ids []string) error {
	first := formOf(ids[0])
	others := ids[1:]
	unlike := 0
	for _, id := range others {
		if formOf(id) != first {
			unlike++
		}
	}
	isUnlike := !first.isCode && 2*unlike > len(others)
	isWord := hasLetter(ids[0]) && !strings.Contains(ids[0], "@")
	isAboveNumbers := isWord && len(others) > 0 && !slices.ContainsFunc(others, hasLetter)
	if !columnName.MatchString(ids[0]) && !isUnlike && !isAboveNumbers {
		return nil
	}
	return fmt.Errorf("%q may be a header or an ID. If it is the header, pass --column %[1]q. If it is an ID, %s", ids[0], adviseHeader)
}

// idForm has the traits that distinguish IDs from the text around them.
type idForm struct {
	isCode   bool // has a digit or an @
	hasSpace bool
}

func formOf(text string) idForm {
	return idForm{
		isCode:   strings.ContainsFunc(text, unicode.IsDigit) || strings.Contains(text, "@"),
		hasSpace: strings.Contains(joinIDParts(value.Name(text)), " "),
	}
}

// joinIDParts removes the spaces around the slash in the ID of an xAPI account, SITE / NAME.
func joinIDParts(text string) string { return strings.ReplaceAll(text, " / ", "/") }

func isLetterOrDigit(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }

func hasLetter(text string) bool { return strings.ContainsFunc(text, unicode.IsLetter) }
