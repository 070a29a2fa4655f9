package timeparse

import (
	"regexp"
	"strings"
	"sync"
	"time"
	"unicode"

	"cohort/dataplane/table/literal"
)

// zoneAbbreviation lists the UTC offsets that a name such as EST can stand for, in minutes east of UTC.
type zoneAbbreviation struct {
	offsets   []int
	ambiguous bool // if true, data.columns.time_zone must select an offset; if false, the first offset is the default
}

// NamedLocation returns the zone for an IANA name or a generic North American name such as ET, or nil.
func NamedLocation(name string) *time.Location {
	switch name {
	case "ET":
		name = "America/New_York"
	case "CT":
		name = "America/Chicago"
	case "MT":
		name = "America/Denver"
	case "PT":
		name = "America/Los_Angeles"
	}
	if cached, ok := loadedZones.Load(name); ok {
		return cached.(*time.Location) //nolint:errcheck // the only type in the cache
	}
	if !ianaName.MatchString(name) {
		return nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil
	}
	loadedZones.Store(name, zone)
	return zone
}

// CutZoneName separates the zone name from a date and time. The name may be in brackets at the end, be the last word,
// or precede the year, as in "Mon Jan 19 13:05:10 EST 2026". name is empty if the text has no zone name.
func CutZoneName(text string) (rest, name string) {
	open := strings.IndexAny(text, "([")
	last := len(text) - 1
	if open > 0 && (text[last] == ')' || text[last] == ']') {
		return strings.TrimSpace(text[:open]), strings.TrimSpace(text[open+1 : last])
	}
	if strings.HasSuffix(text, " Time") {
		text = longZoneNames().Replace(text)
	}

	text, year := cutTrailingYear(text)
	name = trailingRun(text, func(r rune) bool { return !unicode.IsSpace(r) })
	if !ianaName.MatchString(name) {
		name = trailingRun(name, unicode.IsLetter) // an abbreviation may follow the time without a space
	}
	_, isAbbreviation := ZoneAbbreviations()[strings.ToUpper(name)]
	isZone := isAbbreviation || strings.Contains(name, "/") || NamedLocation(name) != nil
	if !isZone {
		return text + year, ""
	}
	return strings.TrimSpace(strings.TrimSuffix(text, name)) + year, name
}

// cutTrailingYear splits a final year, with the space before it, off a text. year is empty if there is none.
func cutTrailingYear(text string) (rest, year string) {
	start := len(text) - len(" 2006")
	if start > 0 && text[start] == ' ' && literal.AreDigits(text[start+1:]) {
		return text[:start], text[start:]
	}
	return text, ""
}

// trailingRun returns the longest suffix of text whose characters all satisfy matches.
func trailingRun(text string, matches func(rune) bool) string {
	start := len(strings.TrimRightFunc(text, matches))
	return text[start:]
}

// kolibriTime matches the format of Kolibri's DateTimeTzField, with or without the microseconds.
var kolibriTime = regexp.MustCompile(`^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(?:\.\d+)?\([A-Z][\w/+:-]*\)$`)

// IsKolibriTime reports whether a time has the form 2026-03-02 09:00:00.000000(Africa/Nairobi). Kolibri stores such times in
// UTC, and uses the zone only for display. In contrast, people write a space before the zone of a local time, and Java
// writes an offset and square brackets.
func IsKolibriTime(text string) bool {
	return strings.HasSuffix(text, ")") && kolibriTime.MatchString(text)
}

// Resolve converts a wall-clock time in microseconds to Unix time. The offset comes from the abbreviation and not from
// the rules of zone, so it also disambiguates the repeated hour at the end of daylight saving time. If the abbreviation
// has several offsets, Resolve chooses the one that zone uses under this name. If zone uses none of them, the result is
// the first offset, or the fault AmbiguousZone if the abbreviation has no default.
func (a zoneAbbreviation) Resolve(name string, wall int64, zone *time.Location) (int64, Fault) {
	for _, minutes := range a.offsets {
		at := wall - int64(minutes)*60*Micro
		if len(a.offsets) == 1 || usesAbbreviation(zone, name, minutes, at) {
			return at, NoFault
		}
	}
	if a.ambiguous {
		return 0, AmbiguousZone
	}
	return wall - int64(a.offsets[0])*60*Micro, NoFault
}

// usesAbbreviation reports whether a zone uses the given abbreviation and offset at the time at, or 3, 6 or 9 months
// earlier. The name is matched loosely, because the IANA database has only numbers for some zones, such as +06 for
// Dhaka, and writes AEST for Australia's EST.
func usesAbbreviation(zone *time.Location, name string, minutes int, at int64) bool {
	// Check all seasons, because a log may use the name for standard time during daylight saving time, or the reverse.
	for _, months := range []int{0, -3, -6, -9} {
		local := time.UnixMicro(at).In(zone).AddDate(0, months, 0)
		abbreviation, offset := local.Zone()
		if offset == minutes*60 && (strings.HasSuffix(abbreviation, name) || !hasLetter(abbreviation)) {
			return true
		}
	}
	return false
}

// ianaName matches names of the IANA database. It excludes "Local" and other files that only some machines have.
var ianaName = regexp.MustCompile(`^(?:Africa|America|Antarctica|Arctic|Asia|Atlantic|Australia|Brazil|Canada|Chile|Etc|Europe|Indian|Mexico|Pacific|US)(?:/[A-Z][\w+-]*){1,2}$`)

// loadedZones caches *time.Location by name, because time.LoadLocation reads a file in every call.
var loadedZones sync.Map //nolint:gochecknoglobals // a cache of constants

// longZoneNames replaces the full English names of common zones by their abbreviations.
var longZoneNames = sync.OnceValue(func() *strings.Replacer { //nolint:gochecknoglobals // a constant table
	pairs := []string{
		"Coordinated Universal Time", "UTC", "Greenwich Mean Time", "GMT", "British Summer Time", "Europe/London",
		"Central European Time", "CET", "Central European Standard Time", "CET", "Central European Summer Time", "CEST",
		"India Standard Time", "Asia/Kolkata", "China Standard Time", "Asia/Shanghai", "Japan Standard Time", "JST",
		"Australian Eastern Standard Time", "AEST", "Australian Eastern Daylight Time", "AEDT",
	}
	for _, region := range []string{"Eastern", "Central", "Mountain", "Pacific"} {
		initial := region[:1]
		pairs = append(pairs,
			region+" Standard Time", initial+"ST",
			region+" Daylight Time", initial+"DT",
			region+" Time", initial+"T")
	}
	return strings.NewReplacer(pairs...)
})

// ZoneAbbreviations returns the known abbreviations. time.Parse is not used for them, because its result depends on the
// machine's time zone.
var ZoneAbbreviations = sync.OnceValue(func() map[string]zoneAbbreviation { //nolint:gochecknoglobals // a constant table
	const h = 60
	all := map[string]zoneAbbreviation{
		"EST": {offsets: []int{-5 * h, 10 * h}}, "EDT": {offsets: []int{-4 * h, 11 * h}}, // also Australia
		"CDT": {offsets: []int{-5 * h, -4 * h}},               // also Cuba
		"MST": {offsets: []int{-7 * h, 8 * h}},                // also Malaysia
		"PST": {offsets: []int{-8 * h, 8 * h}},                // also the Philippines
		"AMT": {[]int{-4 * h, 4 * h}, true},                   // Amazon, Armenia
		"AST": {[]int{-4 * h, 3 * h}, true},                   // Atlantic, Arabia
		"BST": {[]int{h, 6 * h}, true},                        // Britain, Bangladesh
		"GST": {[]int{4 * h, -2 * h}, true},                   // Gulf, South Georgia
		"SST": {[]int{-11 * h, 8 * h}, true},                  // Samoa, Singapore
		"IST": {[]int{5*h + 30, h, 2 * h}, true},              // India, Ireland, Israel
		"CST": {[]int{-6 * h, 8 * h, -5 * h, 9*h + 30}, true}, // North America, China, Cuba, Australia
	}
	for offset, names := range map[int]string{
		-10 * h: "HST", -9 * h: "AKST HDT", -8 * h: "AKDT HNP", -7 * h: "PDT HAP", -6 * h: "MDT", -5 * h: "COT PET HNE",
		-4 * h: "CLT VET BOT HAE", -3*h - 30: "NST", -3 * h: "ADT ART BRT CLST UYT", -2*h - 30: "NDT", -2 * h: "BRST",
		0: "UTC UT GMT WET WEZ", h: "CET MET MEZ WEST WESZ WAT", 2 * h: "CEST MEST MESZ EET OEZ CAT SAST",
		3 * h: "EEST OESZ MSK EAT IDT TRT", 3*h + 30: "IRST", 4*h + 30: "AFT", 5 * h: "PKT UZT", 5*h + 45: "NPT", 6*h + 30: "MMT",
		7 * h: "ICT WIB", 8 * h: "AWST HKT MYT PHT SGT WITA", 9 * h: "JST KST WIT", 9*h + 30: "ACST", 10 * h: "AEST CHST PGT",
		10*h + 30: "ACDT", 11 * h: "AEDT", 12 * h: "NZST FJT", 13 * h: "NZDT",
	} {
		for name := range strings.FieldsSeq(names) {
			all[name] = zoneAbbreviation{offsets: []int{offset}}
		}
	}
	return all
})
