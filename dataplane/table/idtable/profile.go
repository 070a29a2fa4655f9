package idtable

import (
	"regexp"
	"strings"
	"unicode"
)

// shape has the traits of a cell that do not depend on its language.
type shape struct {
	isEmpty  bool
	hasDigit bool // or an @
	hasSpace bool
	isProper bool // has no digit, and ends like a proper name
}

var capitalisedEnd = regexp.MustCompile(`\p{Lu}(\S*\pL)?$`)

func shapeOf(text string) shape {
	hasDigit := strings.ContainsFunc(text, unicode.IsDigit) || strings.Contains(text, "@")
	return shape{text == "", hasDigit, strings.Contains(text, " "), !hasDigit && capitalisedEnd.MatchString(text)}
}

// isCode reports whether a text is a single word with a digit or an @, such as 9a, 2026-06-30 or u17.
func isCode(text string) bool { return shapeOf(text) == shape{hasDigit: true} }

// A profile describes the students' cells, except their IDs. It has one element for each column.
type profile []columnProfile

type columnProfile struct {
	shapes map[shape]int
	texts  map[string]int
	rows   int
}

// newProfile needs at least one student.
func newProfile(students []entry) profile {
	p := make(profile, len(students[0].others))
	for k := range p {
		p[k] = columnProfile{shapes: map[shape]int{}, texts: map[string]int{}, rows: len(students)}
		for _, student := range students {
			p[k].shapes[shapeOf(student.others[k])]++
			p[k].texts[student.others[k]]++
		}
	}
	return p
}

// compare counts the cells of a row that are like and unlike the students' cells. A new name is neither, because it may be a label.
func (p profile) compare(e entry) (like, unlike int) {
	for k, text := range e.others {
		column := p[k]
		s := shapeOf(text)
		isKnown := s.hasDigit || column.texts[text] > 0
		hasCategories := column.rows-column.texts[""] > 2*len(column.texts)        // the students share a few values, such as classes
		isNote := 2*column.texts[""] > column.rows && countValues(e.others...) > 1 // few students have a note, in any form
		switch {
		case isNote:
		case column.shapes[s] == 0, !s.isEmpty && !isKnown && hasCategories:
			unlike++
		case !s.isEmpty && isKnown:
			like++
		}
	}
	return like, unlike
}
