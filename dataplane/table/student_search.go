package table

import (
	"context"
	"encoding/json"
	"strings"
	"unicode/utf8"

	"cohort/dataplane"
	"cohort/dataplane/format/csv"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// IDSource says where a StudentSearch has found a possible student ID.
type IDSource int

// The sources of IDs.
const (
	FromColumn      IDSource = iota // the student column
	FromAccountName                 // the name of an xAPI account, in a student column that also has the site
	FromText                        // a value or word outside the student column, which may be anything
)

// StudentSearch lists the students in all rows of a file, including the rows that an import filters out, skips or rejects.
type StudentSearch struct {
	Columns  settings.Columns
	LookedUp []string // the columns that come from a lookup file
	// MayBeWrong means that Columns may name the wrong student column, so all other values are listed too.
	MayBeWrong bool
}

// Run calls visit with each possible student ID, in each form under which an import recognises an erased student. IDs may
// repeat. Run returns an *InputError if the file may have further students. To stop early, cancel ctx.
func (q StudentSearch) Run(ctx context.Context, f decode.File, visit func(id string, from IDSource)) error {
	f.TrustsEncoding = true
	m := NewMapper(q.Columns, nil, Bounds{})
	m.Lookup = &Lookup{take: q.LookedUp}
	m.names[schema.FieldSite] = m.prepareAccounts()
	ids := &idLister{
		visit: visit, layout: layoutOf(q.Columns.Student), isJoined: strings.Contains(q.Columns.Student, schema.JoinOperator),
		students: recentSet[account]{}, words: recentSet[string]{},
	}
	search := &decode.Search{Names: m.FileNames(), Student: ids.addStudent, Text: ids.addText}
	err := search.Run(ctx, f)
	if err == nil && q.Columns.Missing != nil && schema.HasAlternatives(q.Columns.Student) {
		f.Missing = q.Columns.Missing // from schema.MarkerRules on, this list chooses the alternative
		err = search.Run(ctx, f)
	}
	if err == nil && q.MayBeWrong {
		ids.skipsNumbers = q.isUsualColumn(ctx, f)
		search = &decode.Search{Text: ids.addWords}
		err = search.Run(ctx, f)
	}
	if err == nil && ids.isIncomplete {
		return &dataplane.InputError{File: f.Name, Column: q.Columns.Student, Text: "the students of some rows cannot be identified"}
	}
	return err
}

// isUsualColumn reports whether the file's header suggests the mapped student column.
func (q StudentSearch) isUsualColumn(ctx context.Context, f decode.File) bool {
	header, err := decode.Header(ctx, f)
	return err == nil && q.Columns.Student != "" && detect.GuessColumns(header).Student == q.Columns.Student
}

// idLister converts student cells and texts to IDs.
type idLister struct {
	visit        func(string, IDSource)
	layout       idLayout
	isJoined     bool // an ID consists of several columns, so no word equals it
	skipsNumbers bool // numbers outside the student column are not IDs
	isIncomplete bool // some students are unknown
	undecodable  int  // number of calls of visitReadings

	students recentSet[account]
	words    recentSet[string]
}

// recentSet spares the caller most repeated IDs, with bounded memory.
type recentSet[T comparable] map[T]bool

func (s recentSet[T]) add(key T) {
	const maxKeys = 1 << 17
	if len(s) == maxKeys {
		clear(s)
	}
	s[key] = true
}

// maxCachedBytes is the length of the longest ID in a recentSet.
const maxCachedBytes = 256

func (l *idLister) addStudent(id, site string) {
	if l.students[account{id, site}] {
		return
	}
	if len(id)+len(site) <= maxCachedBytes {
		l.students.add(account{strings.Clone(id), strings.Clone(site)})
	}
	l.visitSpellings(id, FromColumn)
	name := strings.TrimSpace(id)
	if site == "" {
		site, name, _ = l.layout.split(name)
		l.visitSpellings(name, FromAccountName)
	}
	if site != "" {
		l.visitSpellings(site+schema.NameSeparator+name, FromColumn)
		l.visitSpellings(name+schema.NameSeparator+site, FromColumn)
	}
}

// visitSpellings visits an ID as it is written and in its normal form.
func (l *idLister) visitSpellings(id string, from IDSource) {
	id = strings.TrimSpace(id)
	if id == "" {
		return
	}
	if !utf8.ValidString(id) {
		l.visitReadings(id, from)
		return
	}
	l.visit(id, from)
	if normal := value.ID(withoutExponent(value.Name(id))); normal != id {
		l.visit(normal, from)
	}
}

// maxUndecodable limits the time of visitReadings, which costs as much as some hundred other IDs, to a few seconds per file.
const maxUndecodable = 1 << 16

// visitReadings visits an ID that is not UTF-8 in each encoding that it may have.
func (l *idLister) visitReadings(id string, from IDSource) {
	l.undecodable++
	if l.undecodable > maxUndecodable {
		l.isIncomplete = true
		return
	}
	for _, reading := range csv.Readings(id) {
		l.visitSpellings(reading, from)
	}
}

// addText adds a part of the file that has no student column.
func (l *idLister) addText(text string) {
	l.isIncomplete = l.isIncomplete || l.isJoined
	l.addWords(text)
}

// addWords adds a text, its quoted values, its fields and its words. An ID may contain any of the later separators.
func (l *idLister) addWords(text string) {
	l.addPieces(text, []string{"\r\n", `"`, ";\t|" + value.ListSeparator, ",{}[]<>", " ", "'():=/?!", "."})
}

func (l *idLister) addPieces(text string, separators []string) {
	text = strings.TrimSpace(text)
	l.addWord(text)
	l.addWord(strings.TrimSuffix(text, "."))
	var unescaped string
	if strings.Contains(text, `\`) && json.Unmarshal([]byte(`"`+text+`"`), &unescaped) == nil {
		l.addWord(unescaped)
	}
	for k, set := range separators {
		if !strings.ContainsAny(text, set) {
			continue
		}
		for piece := range strings.FieldsFuncSeq(text, func(c rune) bool { return strings.ContainsRune(set, c) }) {
			l.addPieces(piece, separators[k+1:])
		}
		return
	}
}

func (l *idLister) addWord(word string) {
	if l.words[word] || (l.skipsNumbers && literal.IsWhole(value.ID(word))) {
		return
	}
	if len(word) <= maxCachedBytes {
		l.words.add(strings.Clone(word))
	}
	l.visitSpellings(word, FromText)
}
