// Package table reads tables of student answers in all supported file formats, and converts their
// rows to events with masked student IDs.
package table

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/value"
)

// A Field is a part of an event that comes from one column.
type Field int

// The fields. Optional ones need not have a column, and their values may be empty.
const (
	FieldStudent Field = iota
	FieldItem          // optional
	FieldSkill
	FieldCorrect
	FieldTime
	FieldID       // optional
	FieldElapsed  // optional
	FieldOrder    // optional
	FieldKey      // the right answer, with which the one in FieldCorrect is compared; optional
	FieldUpdated  // when the record was changed; optional
	FieldTogether // the submission that the answer was a part of; optional
	FieldGroup    // the first of settings.MaxGroups group columns; optional

	NumFields = FieldGroup + settings.MaxGroups
)

// Values has the values of a row as text, by Field. Sources with typed values write whole numbers
// in decimal, times as RFC 3339 in UTC (without a zone if they have none), and booleans as true or false,
// so that the same row gives the same event from every kind of source. Several skills of an answer are
// divided by ListSeparator.
type Values [NumFields]string

// A Fault says why a row is not a valid event. Its text is stored in rejects, so it never repeats a value of the row: if
// columns are mixed up, any value may be the student's id. Only Mapper.explain adds the value, to an error.
type Fault struct {
	Column string // empty: the whole row
	Text   string
	// Stops means that the whole file must not be read: leaving out such rows would lose all of a kind, such as
	// the answers of a month.
	Stops bool
}

// A Mapper converts rows to events with masked students. It is for one goroutine.
type Mapper struct {
	// Plain reads values only as releases below feature level 7 do. It is for datasets that were begun
	// in this way, and is set before the first row.
	Plain bool
	// BelowLevel10 reads values only as releases below feature level 10 do: months are English, and typed times
	// without a zone are in UTC. It is for datasets that were begun by them, and is set wherever Plain is.
	BelowLevel10 bool
	// BelowLevel18 keeps the results that releases below feature level 18 gave for inputs that they accepted but misread.
	// It is for datasets that those releases began, and is set wherever BelowLevel10 is.
	BelowLevel18 bool
	// Encoding is that of text files; empty: it is recognised.
	Encoding string
	// Sequences means that a row of a file has a list of answers.
	Sequences bool
	// Lookup has what a look-up file says of the items; nil: there is none.
	Lookup *Lookup

	names     [NumFields]string // of the columns; empty: not mapped
	builtIns  [NumFields]string // those of names that isBuiltIn
	c         settings.Columns
	mask      *mask.Masker
	bounds    Bounds
	zone      *time.Location       // of times without a zone
	event     dataplane.Event      // of the last row
	skills    []string             // of the last row
	kinds     [NumFields]byteKinds // of the values of the last row, as they came
	markers   Values               // texts of the last row that stand for missing values
	digits    bool                 // see expectDigits
	groups    groupCells
	unskilled []string // the same texts of skills, of all rows

	forms    []string // how the files are written
	timeUnit string   // of the last time that was a number and a date
	numeric  numericTimes
	ordered  bool // some times were numbers that only give an order
	lists    bool // some texts were lists of skills

	// Of the file that is being read.
	order      dateOrder // of day and month
	orderFault *Fault    // why the order is not known, once it has been looked for
	facts      [NumFields]*columnFacts
	serials    *bool            // see hasSerials
	sample     *timeSample      // see sampleTimes
	decimals   [NumFields]*bool // see isDecimal
	columnScan columnScan       // nil: its columns can't be read again
	inFile     bool             // there is one
	semicolons bool             // its fields are separated by semicolons, as where commas stand before decimals
}

// Bounds is a range of event times in microseconds: From ≤ time < To. 0 means no bound.
type Bounds struct{ From, To int64 }

// NewMapper returns a Mapper for the columns c. It masks students with mask, and leaves out events
// outside bounds.
func NewMapper(c settings.Columns, mask *mask.Masker, bounds Bounds) *Mapper {
	m := &Mapper{
		names: [NumFields]string{
			FieldStudent: c.Student, FieldItem: c.Item, FieldSkill: c.Skill, FieldCorrect: c.Correct.Column,
			FieldTime: c.Time, FieldID: c.ID, FieldElapsed: c.Elapsed, FieldOrder: c.Order, FieldKey: c.Correct.Equals, FieldUpdated: c.Updated,
			FieldTogether: c.Together,
		},
		c: c, mask: mask, bounds: bounds, zone: time.UTC,
	}
	m.c.Groups = c.Groups[:copy(m.names[FieldGroup:], c.Groups)]
	if c.Updated == settings.FirstRecord {
		m.names[FieldUpdated] = ""
	}
	if zone, err := time.LoadLocation(c.TimeZone); err == nil { // the job file was checked
		m.zone = zone
	}
	for f, name := range m.names {
		if isBuiltIn(name) {
			m.builtIns[f] = name
		}
	}
	m.beginColumns(nil, false)
	return m
}

// beginColumns forgets what was found in the columns of the file before.
func (m *Mapper) beginColumns(scan columnScan, semicolons bool) {
	m.order, m.orderFault, m.columnScan, m.semicolons = dateOrderOf(m.c.TimeFormat), nil, scan, semicolons
	m.facts, m.serials, m.sample, m.decimals = [NumFields]*columnFacts{}, nil, nil, [NumFields]*bool{}
}

// addForm remembers how a file is written.
func (m *Mapper) addForm(form string) {
	const most = 5
	if form != "" && len(m.forms) < most && !slices.Contains(m.forms, form) {
		m.forms = append(m.forms, form)
	}
}

// Forms returns how the files and the values in them were written, as far as that had to be recognised.
func (m *Mapper) Forms() []string {
	all := slices.Clone(m.forms)
	if m.timeUnit != "" && m.c.TimeUnit == "" {
		all = append(all, "times are in "+m.timeUnit)
	}
	if m.ordered {
		all = append(all, "times are numbers that only give an order")
	}
	if m.lists {
		all = append(all, "values are lists of skills")
	}
	if m.order != unknownOrder && m.c.TimeFormat == "" {
		all = append(all, "dates have the "+map[dateOrder]string{dayFirst: "day", monthFirst: "month", yearFirst: "year"}[m.order]+" first")
	}
	return all
}

// Columns returns the names of all columns by Field; empty: not mapped.
func (m *Mapper) Columns() [NumFields]string { return m.names }

// NameColumns sets the names of the columns, by Field, for messages.
func (m *Mapper) NameColumns(names [NumFields]string) { m.names = names }

// Names returns the names of the columns that a source reads, by Field; empty: it need not read one.
func (m *Mapper) Names() [NumFields]string {
	names := m.names
	for f, name := range names {
		if m.builtIns[f] != "" || m.Lookup.has(name) {
			names[f] = ""
		}
	}
	return names
}

// FieldKeys returns the keys of data.columns in a job file, by Field.
func FieldKeys() [NumFields]string {
	return [NumFields]string{
		"columns.student", "columns.item", "columns.skill", "columns.correct", "columns.time", "columns.id", "columns.elapsed", "columns.order",
		"columns.correct.equals", "columns.updated", "columns.together",
		"columns.groups[0]", "columns.groups[1]", "columns.groups[2]", "columns.groups[3]",
	}
}

func (m *Mapper) fault(f Field, format string, args ...any) *Fault {
	return &Fault{Column: m.names[f], Text: fmt.Sprintf(format, args...)}
}

// Event converts a row to an event under the first skill of the answer; Skills has all of them. The
// event is valid until the next call. Its texts are parts of v's, which are normalised. If the row is left out by a rule, left says
// why. If it is not a valid event, fault says why.
func (m *Mapper) Event(v *Values) (e *dataplane.Event, left string, fault *Fault) {
	e, m.event = &m.event, dataplane.Event{}
	if !m.digits || v[FieldStudent] == "" {
		if fault := m.checkValues(v); fault != nil {
			return e, "", fault
		}
	}
	if slices.Contains(m.c.Correct.Drop, v[FieldCorrect]) {
		return e, m.names[FieldCorrect] + " is " + cmp.Or(v[FieldCorrect], "empty"), nil
	}
	if m.Lookup != nil && !m.Lookup.find(v) {
		return e, m.names[FieldItem] + " is not in " + m.Lookup.file, nil
	}
	if fault := m.splitSkills(v[FieldSkill]); fault != nil {
		return e, "", fault
	}
	if len(m.c.MergeSpellings) > 0 {
		m.mergeSpellings(v)
	}
	if len(m.skills) == 0 {
		m.noteUnskilled()
		return e, m.names[FieldSkill] + " is empty", nil
	}
	if e.Correct, left, fault = m.parseAnswer(v); fault != nil || left != "" {
		return e, left, fault
	}
	if e.Time, fault = m.timeOf(v[FieldTime]); fault != nil {
		return e, "", fault
	}
	if b := m.bounds; e.Time < b.From && b.From != 0 || e.Time >= b.To && b.To != 0 {
		return e, m.names[FieldTime] + " is outside from and to", nil
	}
	if e.Elapsed, fault = m.elapsedOf(v[FieldElapsed]); fault != nil {
		return e, "", fault
	}
	ok := false
	if e.Order, ok = parseOrder(v[FieldOrder]); !ok {
		return e, "", m.fault(FieldOrder, "the value is no whole number")
	}
	if e.Updated, ok = m.parseUpdated(v[FieldUpdated]); !ok {
		return e, "", m.fault(FieldUpdated, "the value is neither a whole number nor a time such as 2006-01-02 15:04:05")
	}
	if e.Student = m.mask.Mask(v[FieldStudent]); e.Student == "" {
		return e, dataplane.ForgottenReason, nil
	}
	e.ID, e.Skill, e.Item, e.Together = v[FieldID], m.skills[0], v[FieldItem], v[FieldTogether]
	if !(m.kinds[FieldID] | m.kinds[FieldItem] | m.kinds[FieldTogether]).within(wordBytes) {
		e.ID, e.Item, e.Together = value.ID(e.ID), value.Name(e.Item), value.ID(e.Together)
	}
	if len(m.c.Groups) > 0 {
		e.Groups = m.groupsOf(v)
	}
	return e, "", nil
}

// expectDigits says whether the values of the next rows have no bytes but digits, as in most logs with numeric IDs. checkValues neither
// changes nor rejects such values, so Event skips it.
func (m *Mapper) expectDigits(digits bool) {
	if m.digits = digits && m.c.Missing == nil && m.Lookup == nil; m.digits {
		m.kinds, m.markers = [NumFields]byteKinds{}, Values{}
	}
}

// checkValues normalises the values of a row, and checks its IDs.
func (m *Mapper) checkValues(v *Values) *Fault {
	if fault := m.normalise(v); fault != nil {
		return fault
	}
	if v[FieldStudent] == "" {
		return m.emptyFault(FieldStudent, "the student")
	}
	for _, f := range [...]Field{FieldStudent, FieldItem, FieldSkill, FieldID, FieldTogether} {
		if m.kinds[f].isWord() {
			continue
		}
		if text := m.idFault(f, v[f]); text != "" {
			return m.fault(f, "%s", text)
		}
		if !m.BelowLevel10 {
			v[f] = withoutExponent(v[f])
		}
	}
	return nil
}

// Skills returns the skills of the row that Event converted last. They are valid until its next call.
func (m *Mapper) Skills() []string { return m.skills }

// normalise removes the space around the values, and makes missing ones empty. It leaves the group columns to groupsOf.
func (m *Mapper) normalise(v *Values) *Fault {
	for f := range v[:FieldGroup] {
		if m.markers[f] != "" {
			m.markers[f] = ""
		}
		if m.kinds[f] = kindsOf(v[f]); m.kinds[f].within(digitByte) && (m.c.Missing == nil || v[f] == "") {
			continue
		}
		if !m.kinds[f].within(wordBytes) {
			v[f] = strings.TrimSpace(v[f])
			if !utf8.ValidString(v[f]) {
				return m.fault(Field(f), "the text is not UTF-8")
			}
			if !m.BelowLevel10 && isID(Field(f)) {
				v[f] = value.Name(v[f])
			}
		}
		if m.IsMissing(v[f]) && (Field(f) != FieldCorrect || !m.namesAnswer(v[f])) {
			m.markers[f], v[f] = v[f], ""
		}
	}
	return nil
}

// isID reports whether a field holds one id or name.
func isID(f Field) bool {
	return f == FieldStudent || f == FieldItem || f == FieldID || f == FieldTogether
}

// shortened matches the form in which spreadsheets show and save long numbers.
var shortened = regexp.MustCompile(`^[0-9][.,][0-9]+E\+[0-9]{2,}$`)

func isShortened(id string) bool { return strings.Contains(id, "E+") && shortened.MatchString(id) }

// namesAnswer reports whether the job file gives a text a meaning as an answer: right, wrong, or to
// be dropped. Such a text is never read as a missing value.
func (m *Mapper) namesAnswer(s string) bool {
	c := m.c.Correct
	return s != "" && (s == c.Right || s == c.Wrong || slices.Contains(c.Drop, s))
}

// ClipValue shortens a value for a message.
func ClipValue(s string) string {
	const most = 60
	if len(s) <= most {
		return s
	}
	return strings.ToValidUTF8(s[:most], "") + "…"
}

// parseUpdated parses when a record was changed: a time, in microseconds, or any number that grows. An empty text is 0.
func (m *Mapper) parseUpdated(s string) (int64, bool) {
	if s == "" {
		return 0, true
	}
	if n, ok := parseWhole(s); ok {
		return n, true
	}
	at, fault := readMoment(s, dateOrderOf(m.c.TimeFormat), m.zone, false)
	if fault != noFault {
		at, fault = m.readTime(s, dateOrderOf(m.c.TimeFormat))
	}
	return at, fault == noFault
}

// parseOrder parses a whole number that orders events of equal time. An empty text is 0.
func parseOrder(s string) (int64, bool) {
	if s == "" {
		return 0, true
	}
	return parseWhole(s)
}

// elapsedOf returns the response time of a row.
func (m *Mapper) elapsedOf(text string) (int64, *Fault) {
	if text == "" {
		return 0, nil
	}
	isPlain := kindsOf(text).within(numberBytes)
	if !isPlain && !m.BelowLevel10 {
		if elapsed, ok := parseDuration(text); ok {
			return elapsed, nil
		}
	}
	if !m.Plain && (m.semicolons || !isPlain && strings.ContainsAny(text, ", \u00a0\u202f")) {
		number, ok := m.plainNumber(FieldElapsed, strings.Map(withoutSpace, text))
		if !ok {
			return 0, m.formFault(FieldElapsed, "the comma may stand before decimals or between thousands: write numbers such as 1234.5")
		}
		text = number
	}
	elapsed, ok := parseElapsed(text, m.c.ElapsedUnit)
	if !ok {
		return 0, m.fault(FieldElapsed, "the value is no response time")
	}
	return elapsed, nil
}

// withoutSpace leaves out the spaces that some languages write between thousands.
func withoutSpace(r rune) rune {
	if unicode.IsSpace(r) {
		return -1
	}
	return r
}

// parseElapsed parses a response time in milliseconds, or in seconds if unit is "s", and returns it
// in whole milliseconds. It returns 0 (unknown) for an empty text and for times that cannot be
// right: negative ones and those above MaxElapsed.
func parseElapsed(s, unit string) (int64, bool) {
	if s == "" || s == "." { // DataShop writes a dot
		return 0, true
	}
	places := 0
	if unit == "s" {
		places = 3
	}
	v, ok := parseDecimal(s, places)
	if !ok {
		return 0, false
	}
	if v < 0 || v > dataplane.MaxElapsed {
		return 0, true
	}
	return v, true
}
