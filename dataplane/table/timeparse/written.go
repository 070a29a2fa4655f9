package timeparse

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
)

// Browsers and spreadsheets write localised dates such as "January 4, 2026 at 2:05 PM", "4. Januar 2026 um 14:05" or
// "4.1.2026 klo 14.05". Such a date is first converted to a plain form that parseDateTime can read.

// monthNames lists the full, abbreviated and inflected names of each month. They follow Unicode's CLDR and Excel for
// English, German, French, Dutch, Spanish, Portuguese, Italian, Polish, Danish, Swedish, Norwegian, Finnish, Czech,
// Turkish and Russian. In these languages, no name stands for two different months. See the constant croatian for names
// that clash with another language.
var monthNames = [12]string{ //nolint:gochecknoglobals // only read
	"January jan Januar Jänner jän janvier janv januari enero ene janeiro gennaio gen styczeń stycznia sty tammikuu tammikuuta tammi " +
		"leden ledna led Ocak oca январь января янв",
	"February feb febr Februar Feber février fevr fév februari febrero fevereiro febbraio luty lutego lut helmikuu helmikuuta helmi " +
		"únor února úno Şubat şub февраль февраля февр фев",
	"March mar März Mrz mars maart mrt marzo março marzec marca marts maaliskuu maaliskuuta maalis březen března bře Mart март марта мар",
	"April apr avril avr abril abr aprile kwiecień kwietnia kwi huhtikuu huhtikuuta huhti duben dubna dub Nisan nis апрель апреля апр",
	"May Mai mei mayo maio maggio mag maj maja toukokuu toukokuuta touko květen května kvě Mayıs май мая",
	"June jun Juni juin junio junho giugno giu czerwiec czerwca cze kesäkuu kesäkuuta kesä červen června čvn Haziran haz июнь июня июн",
	"July jul Juli juillet juil juill julio julho luglio lug lipiec lipca lip heinäkuu heinäkuuta heinä červenec července čvc Temmuz tem июль июля июл",
	"August aug août aoû augustus agosto ago sierpień sierpnia sie augusti elokuu elokuuta elo srpen srpna Ağustos ağu август августа авг",
	"September sept sep septembre septiembre setiembre setembro set settembre wrzesień września wrz syyskuu syyskuuta syys září zář " +
		"Eylül eyl сентябрь сентября сент сен",
	"October oct Oktober okt octobre octubre outubro out ottobre ott październik października paź lokakuu lokakuuta loka " +
		"říjen října říj Ekim eki октябрь октября окт",
	"November nov novembre noviembre novembro listopad listopada listopadu lis marraskuu marraskuuta marras Kasım kas ноябрь ноября нояб ноя",
	"December dec Dezember dez décembre déc diciembre dic dezembro dicembre grudzień grudnia gru desember des joulukuu joulukuuta joulu " +
		"prosinec prosince pro Aralık ara декабрь декабря дек",
}

// croatian lists Polish month names that mean different months in Croatian. They are rejected if the day is followed by
// a dot, which Croatian dates have and Polish dates do not.
const croatian = "listopad listopada lis lip"

// ignorableWords lists the words that can be ignored in a date: weekday names and filler words such as "at" and "of".
const ignorableWords = "Sunday Sun Monday Mon Tuesday Tue Tues Wednesday Wed Thursday Thu Thurs Fri Friday Sat Saturday " +
	"Sonntag So Montag Mo Dienstag Di Mittwoch Mi Donnerstag Do Freitag Fr Samstag Sonnabend Sa " +
	"dimanche dim lundi lun mardi mar mercredi mer jeudi jeu vendredi ven samedi sam " +
	"zondag zo maandag ma dinsdag woensdag wo donderdag vrijdag vr zaterdag za " +
	"domingo dom lunes martes miércoles mié jueves jue viernes vie sábado sáb " +
	"segunda seg terça ter quarta qua quinta qui sexta sex feira " +
	"domenica lunedì martedì mercoledì giovedì gio venerdì sabato sab " +
	"niedziela niedz poniedziałek pon wtorek wt środa śr czwartek czw piątek pt sobota sob " +
	"søndag søn mandag man tirsdag tirs tir onsdag ons torsdag tors tor fredag fre lørdag lør " +
	"söndag sön måndag mån tisdag tis lördag lör tysdag tys laurdag lau " +
	"sunnuntai su maanantai tiistai ti keskiviikko ke torstai to perjantai pe lauantai la " +
	"neděle ne pondělí po úterý út středa st čtvrtek čt pátek pá sobota " +
	"Pazar Paz Pazartesi Pzt Salı Sal Çarşamba Çar Perşembe Per Cuma Cum Cumartesi Cmt " +
	"воскресенье вс понедельник пн вторник вт среда ср четверг чт пятница пт суббота сб " +
	"at the of on um den am à a le las om de del el às as alle ore o godz kl klo v saat в г год года r roku " +
	"st nd rd th er e ste Uhr"

// dateWord is the meaning of a word in a date.
type dateWord struct {
	month     int  // 0 if the word is not a month
	ignorable bool // the word is in ignorableWords, so it can be ignored
	croatian  bool
}

// dateWords returns the known date words, keyed by both their folded form and their usual spelling.
var dateWords = sync.OnceValue(func() map[string]dateWord { //nolint:gochecknoglobals // a constant table
	words := map[string]dateWord{}
	for k, names := range monthNames {
		for name := range strings.FieldsSeq(names) {
			words[literal.FoldWord(name)] = dateWord{month: k + 1}
		}
	}
	for word := range strings.FieldsSeq(ignorableWords) {
		known := words[literal.FoldWord(word)] // keep any month meaning: "mar" is both March and Tuesday
		known.ignorable = true
		words[literal.FoldWord(word)] = known
	}
	for word := range strings.FieldsSeq(croatian) {
		words[word] = dateWord{month: words[word].month, croatian: true}
	}
	// The usual spellings are also keys, so that most lookups need no folding.
	allWords := strings.Join(monthNames[:], " ") + " " + ignorableWords
	for word := range strings.FieldsSeq(allWords) {
		words[word] = words[literal.FoldWord(word)]
	}
	return words
})

// findWord returns the meaning of a word in a date.
func findWord(word string) dateWord {
	known, ok := dateWords()[word]
	if !ok {
		known = dateWords()[literal.FoldWord(word)]
	}
	return known
}

var (
	// numericDate matches an all-numeric date. It may follow a weekday, and may contain spaces as in Czech.
	numericDate = regexp.MustCompile(`^(\D*)(\d{1,4})([-/.]) ?(\d{1,2})([-/.]) ?(\d{1,4})\b\.?(.*)$`)
	// leadingClock matches a time of day that precedes the date.
	leadingClock = regexp.MustCompile(`^\d{1,2}:\d{2}(?::\d{2})?`)
	// writtenClock matches a time of day that follows the date: 14:05, 14.05.09, 14 h 05 min 09 s or 2 PM.
	writtenClock = regexp.MustCompile(`^(\d{1,2})(?:(?:[:.]| ?h ?)(\d{2}))?(?:(?:[:.]| min )(\d{2})(?:[.,](\d+))?)?(.*)$`)
	// meridiemMarker matches AM and PM markers in the languages for which browsers write them.
	meridiemMarker = regexp.MustCompile(`^(?i:([ap])\.? ?m\b\.?|(?:(öö|fm|f\.m\.|ap\.|dop\.)|(ös|em|e\.m\.|ip\.|odp\.))(?:$|[ ,]))`)
)

// nextPart returns the first number or word at or after offset from, and its end offset. part is empty if there is
// none.
func nextPart(text string, from int) (part string, end int) {
	start := strings.IndexFunc(text[from:], isPart)
	if start < 0 {
		return "", len(text)
	}
	rest := text[from+start:]
	endsPart := literal.IsNonDigit
	if literal.IsNonDigit(rune(rest[0])) { // the part is a word
		endsPart = endsWord
	}
	n := strings.IndexFunc(rest, endsPart)
	if n < 0 {
		n = len(rest)
	}
	return rest[:n], from + start + n
}

// endsWord reports whether a character is neither a letter nor an accent.
func endsWord(r rune) bool { return !unicode.IsLetter(r) && !unicode.Is(unicode.Mn, r) }

// isPart reports whether a character belongs to a number or a word.
func isPart(r rune) bool {
	return !literal.IsNonDigit(r) || unicode.IsLetter(r) || unicode.Is(unicode.Mn, r)
}

// plainDate converts a localised date to a form that parseDateTime can read. The fault is NotDateTime if text is not such a
// date, and UnknownMonth if it looks like a date with an unknown month name.
func plainDate(text string) (plain string, fault Fault) {
	const maxBytes = 100
	if len(text) > maxBytes {
		return "", NotDateTime
	}
	text = strings.Join(strings.Fields(text), " ") // browsers write several kinds of spaces
	if clock := leadingClock.FindString(text); clock != "" {
		text = strings.TrimLeft(text[len(clock):], " ,") + " " + clock // move the time behind the date
	}

	date, rest, isNumeric := cutNumericDate(text)
	if !isNumeric {
		date, rest, fault = namedDate(text)
		if fault != NoFault {
			return "", fault
		}
	}
	clock, ok := plainClock(rest)
	if !ok {
		return "", NotDateTime
	}
	return date + clock, NoFault
}

// cutNumericDate extracts a date of three numbers from text, and removes its spaces. rest is the text after the date.
func cutNumericDate(text string) (date, rest string, ok bool) {
	const ( // the groups of numericDate
		before = iota + 1
		first
		separator
		middle
		secondSeparator
		last
		after
	)
	parts := numericDate.FindStringSubmatch(text)
	if parts == nil || parts[separator] != parts[secondSeparator] || !areIgnorable(parts[before]) {
		return "", "", false
	}
	date = parts[first] + parts[separator] + parts[middle] + parts[separator] + parts[last]
	return date, parts[after], true
}

// areIgnorable reports whether all words in text are in ignorableWords.
func areIgnorable(text string) bool {
	for part, end := nextPart(text, 0); part != ""; part, end = nextPart(text, end) {
		if !findWord(part).ignorable {
			return false
		}
	}
	return true
}

// namedDate extracts a date with a month name from text. rest is the text after the date. The date has the form
// 2006-01-02. The faults are those of plainDate.
func namedDate(text string) (date, rest string, fault Fault) {
	var d partialDate
	for part, end := nextPart(text, 0); part != ""; part, end = nextPart(text, end) {
		rest = text[end:]
		if literal.IsNonDigit(rune(part[0])) {
			d.addWord(findWord(part))
		} else if ok := d.addNumber(part, rest); !ok {
			return "", "", NotDateTime
		}
		if d.year == 0 || d.day == 0 || !d.mayHaveMonth() { // the date is still incomplete
			continue
		}

		switch {
		case !d.hasUnknownWord:
			return fmt.Sprintf("%04d-%02d-%02d", d.year, d.month, d.day), rest, NoFault
		case d.month == 0 && d.day <= 31: // the unknown word takes the place of the month
			return "", "", UnknownMonth
		default:
			return "", "", NotDateTime
		}
	}
	return "", "", NotDateTime
}

// partialDate collects the numbers and words of a date with a month name.
type partialDate struct {
	year, month, day int  // 0 until known
	dayHasDot        bool // a dot follows the day; see croatian
	monthIsCertain   bool // the name of the month has no other meaning, unlike "mar", which is also Tuesday
	hasUnknownWord   bool
}

// mayHaveMonth reports whether a month name has occurred, or an unknown word that may be a month name.
func (d *partialDate) mayHaveMonth() bool { return d.month > 0 || d.hasUnknownWord }

// addNumber records a number as the day or the year. It returns false if the number can be neither. rest is the text
// after the number.
func (d *partialDate) addNumber(digits, rest string) bool {
	number, _ := strconv.Atoi(digits) //nolint:errcheck // overlong numbers are rejected below
	switch {
	case d.day == 0 && len(digits) <= 2:
		d.day = number
		d.dayHasDot = strings.HasPrefix(rest, ".")
	case d.year == 0 && len(digits) == 4:
		d.year = number
	case d.year == 0 && len(digits) == 2 && d.mayHaveMonth():
		d.year = 2000 + number
	default:
		return false
	}
	return true
}

// addWord records a word that is a month name or is unknown. It ignores weekdays and filler words. A later month name
// replaces an earlier one that may also be a weekday. A Polish month name that may be Croatian counts as unknown if a
// dot follows the day.
func (d *partialDate) addWord(word dateWord) {
	switch {
	case word.month == 0 && !word.ignorable, word.croatian && d.dayHasDot:
		d.hasUnknownWord = true
	case word.month > 0 && !d.monthIsCertain:
		d.month = word.month
		d.monthIsCertain = !word.ignorable
	}
}

// plainClock converts the time of day and zone that follow a date to the form that parseDateTime reads. If text is empty,
// so is the result.
func plainClock(text string) (clock string, ok bool) {
	text, meridiem, ok := skipToClock(text)
	if !ok {
		return "", false
	}
	if text == "" {
		return "", true
	}
	const ( // the groups of writtenClock
		hour = iota + 1
		minute
		second
		fraction
		rest
	)
	parts := writtenClock.FindStringSubmatch(text)
	if parts == nil {
		return "", false
	}

	suffix := strings.TrimLeft(parts[rest], " ")
	if marker, after := cutMeridiem(suffix); marker != "" {
		meridiem = marker
		suffix = after
	}
	if parts[minute] == "" && meridiem == "" && !startsWithAny(suffix, "h", "Uhr") {
		return "", false // a bare number is not a time of day
	}
	// Remove a unit that follows the time, as in "14 Uhr". The remaining suffix is the zone.
	for _, unit := range []string{"Uhr", "h", "s"} {
		after, found := strings.CutPrefix(suffix, unit)
		if found && (after == "" || after[0] == ' ') {
			suffix = after
		}
	}

	// The extra 0 keeps the decimals valid if the time has no fraction of a second.
	clock = fmt.Sprintf(" %s:%s:%s.%s0", parts[hour], cmp.Or(parts[minute], "00"), cmp.Or(parts[second], "00"), parts[fraction])
	return strings.TrimRight(clock+" "+meridiem+" "+strings.TrimSpace(suffix), " "), true
}

// skipToClock removes the words between a date and its time of day. meridiem is "AM" or "PM" if such a marker is among
// them. ok is false if another word cannot be ignored.
func skipToClock(text string) (rest, meridiem string, ok bool) {
	text = strings.TrimLeft(text, " ,.")
	for text != "" && literal.IsNonDigit(rune(text[0])) {
		if marker, after := cutMeridiem(text); marker != "" {
			meridiem = marker
			text = strings.TrimLeft(after, " ,.")
			continue
		}
		word, end := nextPart(text, 0)
		startsWithWord := word != "" && end == len(word)
		if !startsWithWord || !findWord(word).ignorable {
			return "", "", false
		}
		text = strings.TrimLeft(text[end:], " ,.")
	}
	return text, meridiem, true
}

func startsWithAny(text string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(text, prefix) })
}

// cutMeridiem removes a leading AM or PM marker in any supported language, and returns it as "AM" or "PM".
func cutMeridiem(text string) (marker, after string) {
	const englishLetter, otherPM = 1, 3 // groups of the pattern
	parts := meridiemMarker.FindStringSubmatch(text)
	if parts == nil {
		return "", text
	}
	after = strings.TrimLeft(text[len(parts[0]):], " ")
	if strings.EqualFold(parts[englishLetter], "p") || parts[otherPM] != "" {
		return "PM", after
	}
	return "AM", after
}

// Read parses a date and time in any supported form, and returns Unix microseconds. The rules before schema.TimeRules do
// not accept localised dates.
func Read(text string, order DateOrder, zone *time.Location, rules schema.Rules) (int64, Fault) {
	at, fault := parseDateTime(text, order, zone)
	if fault == NoFault || fault == Ambiguous || rules.Before(schema.TimeRules) {
		return at, fault
	}
	plain, plainFault := plainDate(text)
	switch plainFault {
	case NoFault:
		return parseDateTime(plain, order, zone)
	case UnknownMonth:
		return 0, UnknownMonth
	default:
		return 0, fault
	}
}
