// Package timeparse parses dates, times, time zones and durations as people and programs write them.
package timeparse

import (
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// DateOrder is the order of day and month in dates such as 01/02/2024.
type DateOrder int

// The orders of a date's parts.
const (
	UnknownOrder DateOrder = iota
	DayFirst
	MonthFirst
	YearFirst // a two-digit year comes first
)

// DateOrderOf returns the order that data.columns.time_format names.
func DateOrderOf(format string) DateOrder {
	return max(DateOrder(slices.Index(orderFormats(), format)), UnknownOrder)
}

// Format returns the value of data.columns.time_format that names the order, or "" for UnknownOrder.
func (o DateOrder) Format() string { return orderFormats()[o] }

func orderFormats() []string { return []string{DayFirst: "dmy", MonthFirst: "mdy", YearFirst: "ymd"} }

// Fault says why a text could not be parsed as a date and time.
type Fault int

// Values of Fault.
const (
	NoFault Fault = iota
	NotDateTime
	Ambiguous     // either number may be the month
	UnknownZone   // the text ends in a word that may name a zone
	AmbiguousZone // the zone name has several meanings, and data.columns.time_zone selects none
	UnknownMonth
)

// parseDateTime parses a date with an optional time, in the forms that people, spreadsheets, databases and programs
// write. It returns Unix microseconds. A time without a zone is interpreted in zone.
func parseDateTime(text string, order DateOrder, zone *time.Location) (int64, Fault) {
	p := dateTimeParser{rest: text}
	if p.takeISO() {
		p.parseFraction()
		p.parseAfterSeconds()
	} else {
		p.parseDate(order)
		if p.fault == NoFault && p.rest != "" {
			p.parseClock()
		}
	}
	if p.fault != NoFault {
		return 0, p.fault
	}

	local := time.Date(p.year, time.Month(p.month), p.day, p.hour, p.minute, p.second, p.nano, time.UTC)
	const shortestMonth = 28 // time.Date moves a day beyond the end of the month into the next month
	if p.month < 1 || p.month > 12 || p.day < 1 || (p.day > shortestMonth && local.Day() != p.day) {
		return 0, NotDateTime // an impossible date such as 31 February
	}
	if p.zoned {
		return local.UnixMicro() - int64(p.offset)*Micro, NoFault
	}
	if zone != time.UTC {
		local = time.Date(p.year, time.Month(p.month), p.day, p.hour, p.minute, p.second, p.nano, zone)
	}
	return local.UnixMicro(), NoFault
}

// dateTimeParser consumes a date and time from the front of rest.
type dateTimeParser struct {
	rest  string
	fault Fault

	year, month, day           int
	hour, minute, second, nano int

	zoned  bool
	offset int // seconds east of UTC
}

// number consumes a number of up to maxDigits digits. If there is none, it sets a fault and returns −1.
func (p *dateTimeParser) number(maxDigits int) (value, digits int) {
	for digits < len(p.rest) && digits < maxDigits && p.rest[digits] >= '0' && p.rest[digits] <= '9' {
		value = 10*value + int(p.rest[digits]-'0')
		digits++
	}
	if digits == 0 {
		p.fault = NotDateTime
		return -1, 0
	}
	p.rest = p.rest[digits:]
	return value, digits
}

// take removes a prefix, and reports whether it was there.
func (p *dateTimeParser) take(prefix string) bool {
	rest, ok := strings.CutPrefix(p.rest, prefix)
	p.rest = rest
	return ok
}

// takeISO is a fast path for the most common form, 2006-01-02 15:04:05 with a space or a T. It consumes the text up to
// the seconds. parseDate and parseClock would give the same result.
func (p *dateTimeParser) takeISO() bool {
	s := p.rest
	if len(s) < len(time.DateTime) {
		return false
	}
	hasSeparators := s[4] == '-' && s[7] == '-' && (s[10] == ' ' || s[10] == 'T') && s[13] == ':' && s[16] == ':'
	if !hasSeparators {
		return false
	}
	var pairs [7]int // the values of the pairs of digits; the year has two pairs
	for k, at := range [...]int{0, 2, 5, 8, 11, 14, 17} {
		tens := s[at] - '0'
		ones := s[at+1] - '0'
		if tens > 9 || ones > 9 {
			return false
		}
		pairs[k] = int(10*tens + ones)
	}
	p.year = 100*pairs[0] + pairs[1]
	p.month = pairs[2]
	p.day = pairs[3]
	p.hour = pairs[4]
	p.minute = pairs[5]
	p.second = pairs[6]
	p.rest = s[len(time.DateTime):]
	return true
}

// parseDate consumes a date with a month name, or three numbers that are separated by -, / or a dot. If the first
// number has four digits, the date is year, month, day. Otherwise order determines the meaning of the numbers. It sets
// p.fault if the date is invalid or ambiguous.
func (p *dateTimeParser) parseDate(order DateOrder) {
	if hasLetter(p.rest[:min(len(p.rest), 4)]) {
		p.parseNamedMonth()
		return
	}
	first, firstDigits := p.number(4)
	if p.rest == "" || !strings.ContainsRune("-/.", rune(p.rest[0])) || p.fault != NoFault {
		p.fault = NotDateTime
		return
	}
	separator := p.rest[:1]
	p.rest = p.rest[1:]
	middle, _ := p.number(2)
	if p.fault != NoFault || !p.take(separator) {
		p.fault = NotDateTime
		return
	}
	last, lastDigits := p.number(4)
	if p.fault != NoFault {
		return
	}

	if firstDigits == 4 {
		p.year = first
		p.month = middle
		p.day = last
		return
	}
	if lastDigits == 2 {
		if order == UnknownOrder && separator != "." {
			p.fault = Ambiguous // the first number could also be the year
			return
		}
		if order == YearFirst { // year, month, day becomes day, month, year
			first, last = last, first
			order = DayFirst
		}
		last += 2000 // two-digit years are assumed to be in the 2000s
	}
	p.year = last
	if separator == "." {
		order = DayFirst // dotted dates are never month-first
	}
	p.setDay(first, middle, order)
}

// setDay sets the day and month from two numbers, either of which may be the month. If the order is unknown, a number
// above 12 must be the day. Two different numbers up to 12 then set the fault Ambiguous.
func (p *dateTimeParser) setDay(a, b int, order DateOrder) {
	switch {
	case order == UnknownOrder && a <= 12 && b <= 12 && a != b:
		p.fault = Ambiguous
	case order == MonthFirst, order == UnknownOrder && b > 12:
		p.month = a
		p.day = b
	default:
		p.day = a
		p.month = b
	}
}

func hasLetter(s string) bool {
	return strings.ContainsFunc(s, func(r rune) bool { return (r >= 'A' && r <= 'Z') || (r >= 'a' && r <= 'z') })
}

// parseNamedMonth parses dates such as "31 Dec 2024", "Dec 31, 2024" and "Tue, 31-Dec-2024". The year may follow the
// time. It leaves the time in rest.
func (p *dateTimeParser) parseNamedMonth() {
	words := make([]string, 0, 8) // a constant capacity keeps the usual dates off the heap
	for word := range strings.FieldsSeq(strings.ReplaceAll(p.rest, ",", " ")) {
		words = append(words, word)
	}
	if strings.Count(words[0], "-") == 2 {
		words = append(strings.Split(words[0], "-"), words[1:]...)
	}
	clock := ""
	after := make([]byte, 0, 32)
	for _, word := range words {
		switch {
		case clock == "" && strings.Contains(word, ":"):
			clock = word
		case p.takeDatePart(word):
		case !isWeekday(word): // AM, PM or a zone
			after = append(after, ' ')
			after = append(after, word...)
		}
	}
	if clock == "" {
		p.rest = string(after)
	} else {
		p.rest = " " + clock + string(after)
	}
	if p.year == 0 || p.month == 0 || p.day == 0 {
		p.fault = NotDateTime
	}
}

// takeDatePart sets the month, day or year from a word, if that part is still unknown. It reports whether it used the word.
func (p *dateTimeParser) takeDatePart(word string) bool {
	if word == "" || word[0] > '9' { // the word is not a number, and the error of Atoi would be slow
		if p.month != 0 {
			return false
		}
		p.month = monthOf(word)
		return p.month > 0
	}
	number, err := strconv.Atoi(word)
	switch {
	case err != nil:
		return false
	case p.day == 0 && len(word) <= 2:
		p.day = number
	case p.year == 0 && len(word) == 4 && number > 0:
		p.year = number
	case p.year == 0 && len(word) == 2 && p.month > 0: // 04-Mar-24
		p.year = 2000 + number
	default:
		return false
	}
	return true
}

// monthOf returns the number of an English month name or its three-letter abbreviation, or 0 for any other word.
func monthOf(word string) int {
	for m := time.January; m <= time.December; m++ {
		if isNameOrAbbreviation(word, m.String()) {
			return int(m)
		}
	}
	return 0
}

func isWeekday(word string) bool {
	for d := time.Sunday; d <= time.Saturday; d++ {
		if isNameOrAbbreviation(word, d.String()) {
			return true
		}
	}
	return false
}

// isNameOrAbbreviation reports whether a word is a name or its first three letters, in any letter case.
func isNameOrAbbreviation(word, name string) bool {
	const letters = 3
	return len(word) >= letters && (strings.EqualFold(word, name) || strings.EqualFold(word, name[:letters]))
}

// parseClock parses the text after the date: hours and minutes, followed by optional seconds with a fraction, AM or PM,
// and a zone.
func (p *dateTimeParser) parseClock() {
	trimmed := strings.TrimLeftFunc(p.rest, precedesClock)
	if trimmed == p.rest { // nothing separates the date from the time
		p.fault = NotDateTime
		return
	}
	p.rest = trimmed
	p.hour, _ = p.number(2)
	if !p.take(":") {
		p.fault = NotDateTime
		return
	}
	p.minute, _ = p.number(2)
	if p.take(":") {
		p.second, _ = p.number(2)
		p.parseFraction()
	}
	p.parseAfterSeconds()
}

// precedesClock reports whether a character may separate a date from its time of day.
func precedesClock(r rune) bool {
	return r == ' ' || r == 'T' || r == ',' || r == '\u00a0' || r == '\u202f'
}

// parseAfterSeconds parses an optional AM or PM, checks the range of the time of day, and parses an optional zone.
func (p *dateTimeParser) parseAfterSeconds() {
	if p.rest != "" && p.rest[0] != 'Z' && p.rest[0] != '+' && p.rest[0] != '-' {
		p.parseMeridiem()
	}
	if p.hour > 23 || p.minute > 59 || p.second > 59 {
		p.fault = NotDateTime
	}
	if p.fault == NoFault {
		p.parseZone()
	}
}

// parseFraction parses the optional decimals of the seconds. It drops digits beyond nanoseconds.
func (p *dateTimeParser) parseFraction() {
	if !p.take(".") && !p.take(",") {
		return
	}
	const nanoDigits = 9
	value, digits := p.number(nanoDigits)
	for range nanoDigits - digits {
		value *= 10
	}
	p.nano = value
	if digits == nanoDigits {
		p.rest = strings.TrimLeft(p.rest, "0123456789")
	}
}

// parseMeridiem consumes AM or PM if it follows, and converts p.hour to the 24-hour clock.
func (p *dateTimeParser) parseMeridiem() {
	text := strings.Map(func(r rune) rune { // "p. m." becomes "pm"
		if r == '.' || unicode.IsSpace(r) {
			return -1
		}
		return r
	}, strings.TrimPrefix(p.rest, " ")) // Map allocates only if it changes the text
	marker := text[:min(len(text), len("am"))]
	isPM := strings.EqualFold(marker, "pm")
	if !isPM && !strings.EqualFold(marker, "am") {
		return
	}

	p.rest = text[len(marker):]
	if p.hour < 1 || p.hour > 12 {
		p.fault = NotDateTime
	}
	p.hour %= 12
	if isPM {
		p.hour += 12
	}
}

// parseZone parses Z, UTC, GMT, or an offset such as +02, +0200 or +02:00. It sets p.zoned unless the rest of the text
// is empty. Any other word gives the fault UnknownZone.
func (p *dateTimeParser) parseZone() {
	if p.rest == "Z" { // the most common zone
		p.zoned = true
		return
	}
	p.rest = strings.TrimSpace(p.rest)
	if p.rest == "" {
		return
	}
	p.zoned = true
	named := p.take("UTC") || p.take("GMT") || p.take("Z") || p.take("z")
	p.rest = strings.TrimSpace(p.rest)
	if p.rest == "" && named {
		return
	}

	switch {
	case p.take("-"):
		p.offset = -p.parseOffset()
	case p.take("+"):
		p.offset = p.parseOffset()
	case hasLetter(p.rest) && !named:
		p.fault = UnknownZone
	default:
		p.fault = NotDateTime
	}
}

// parseOffset parses the rest of a zone offset after its sign, and returns it in seconds.
func (p *dateTimeParser) parseOffset() int {
	const maxHours = 18
	hours, _ := p.number(2)
	minutes := 0
	hasColon := p.take(":")
	if hasColon || (p.rest != "" && p.rest[0] != ' ' && p.rest[0] != '[') { // minutes follow, as in +02:00 or +0200
		minutes, _ = p.number(2)
	}

	// Java and Go repeat the zone by name: +01:00[Europe/Berlin], +0000 UTC.
	isJavaName := strings.HasPrefix(p.rest, "[") && strings.HasSuffix(p.rest, "]")
	isGoName := strings.HasPrefix(p.rest, " ") && !strings.ContainsAny(p.rest, "0123456789")
	if isJavaName || isGoName {
		p.rest = ""
	}
	if p.rest != "" || hours > maxHours || minutes > 59 {
		p.fault = NotDateTime
	}
	return hours*3600 + minutes*60
}
