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
// "4.1.2026 klo 14.05". Such a date is first converted to a plain form that parseMoment can read.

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

// besideDates lists the words that can be ignored in a date: weekday names and filler words such as "at" and "of".
const besideDates = "Sunday Sun Monday Mon Tuesday Tue Tues Wednesday Wed Thursday Thu Thurs Fri Friday Sat Saturday " +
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

// datedWord is the meaning of a word in a date.
type datedWord struct {
	month    int  // 0 if the word is not a month
	beside   bool // the word is in besideDates, so it can be ignored
	croatian bool
}

// datedWords returns the known date words, keyed by both their folded form and their usual spelling.
var datedWords = sync.OnceValue(func() map[string]datedWord { //nolint:gochecknoglobals // a constant table
	words := map[string]datedWord{}
	for k, names := range monthNames {
		for name := range strings.FieldsSeq(names) {
			words[literal.FoldWord(name)] = datedWord{month: k + 1}
		}
	}
	for word := range strings.FieldsSeq(besideDates) {
		known := words[literal.FoldWord(word)] // keep any month meaning: "mar" is both March and Tuesday
		known.beside = true
		words[literal.FoldWord(word)] = known
	}
	for word := range strings.FieldsSeq(croatian) {
		words[word] = datedWord{month: words[word].month, croatian: true}
	}
	for word := range strings.FieldsSeq(strings.Join(monthNames[:], " ") + " " + besideDates) {
		words[word] = words[literal.FoldWord(word)]
	}
	return words
})

// findWord returns the meaning of a word in a date.
func findWord(word string) datedWord {
	known, ok := datedWords()[word]
	if !ok {
		known = datedWords()[literal.FoldWord(word)]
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
	// half matches AM and PM markers in the languages for which browsers write them.
	half = regexp.MustCompile(`^(?i:([ap])\.? ?m\b\.?|(?:(öö|fm|f\.m\.|ap\.|dop\.)|(ös|em|e\.m\.|ip\.|odp\.))(?:$|[ ,]))`)
)

// nextPart returns the first number or word at or after offset from, and its end offset. part is empty if there is
// none.
func nextPart(text string, from int) (part string, end int) {
	start := strings.IndexFunc(text[from:], isPart)
	if start < 0 {
		return "", len(text)
	}
	rest := text[from+start:]
	other := literal.IsNoDigit
	if literal.IsNoDigit(rune(rest[0])) {
		other = func(r rune) bool { return !isPart(r) || !literal.IsNoDigit(r) }
	}
	n := strings.IndexFunc(rest, other)
	if n < 0 {
		n = len(rest)
	}
	return rest[:n], from + start + n
}

// isPart reports whether a character belongs to a number or a word.
func isPart(r rune) bool {
	return !literal.IsNoDigit(r) || unicode.IsLetter(r) || unicode.Is(unicode.Mn, r)
}

// plainDate converts a localised date to a form that parseMoment can read. The fault is NotMoment if text is not such a
// date, and UnknownMonth if it looks like a date with an unknown month name.
func plainDate(text string) (plain string, fault Fault) {
	const maxBytes = 100
	if len(text) > maxBytes {
		return "", NotMoment
	}
	text = strings.Join(strings.Fields(text), " ") // browsers write several kinds of spaces
	if clock := leadingClock.FindString(text); clock != "" {
		text = strings.TrimLeft(text[len(clock):], " ,") + " " + clock
	}
	date := ""
	rest := ""
	if parts := numericDate.FindStringSubmatch(text); parts != nil && parts[3] == parts[5] && areBeside(parts[1]) {
		date = parts[2] + parts[3] + parts[4] + parts[3] + parts[6]
		rest = parts[7]
	} else {
		date, rest, fault = namedDate(text)
		if fault != NoFault {
			return "", fault
		}
	}
	clock, ok := plainClock(rest)
	if !ok {
		return "", NotMoment
	}
	return date + clock, NoFault
}

// areBeside reports whether all words in text are in besideDates.
func areBeside(text string) bool {
	for part, at := nextPart(text, 0); part != ""; part, at = nextPart(text, at) {
		if !findWord(part).beside {
			return false
		}
	}
	return true
}

// namedDate extracts a date with a month name from text. rest is the text after the date.
func namedDate(text string) (date, rest string, fault Fault) {
	var year, month, day int
	var dotted, sure, unknown bool
	for part, at := nextPart(text, 0); part != ""; part, at = nextPart(text, at) {
		number := 0
		known := datedWord{}
		isNumber := !literal.IsNoDigit(rune(part[0]))
		if isNumber {
			number, _ = strconv.Atoi(part) //nolint:errcheck // overlong numbers are rejected below
		} else {
			known = findWord(part)
		}
		switch {
		case isNumber && len(part) <= 2 && day == 0:
			day = number
			dotted = strings.HasPrefix(text[at:], ".")
		case isNumber && year == 0 && (len(part) == 4 || (len(part) == 2 && day > 0 && (month > 0 || unknown))):
			year = number
			if len(part) == 2 {
				year += 2000
			}
		case isNumber:
			return "", "", NotMoment
		case known.month == 0 && !known.beside, known.croatian && dotted:
			unknown = true
		case known.month > 0 && !sure:
			month = known.month
			sure = !known.beside
		}
		if year > 0 && day > 0 && (month > 0 || unknown) {
			switch {
			case unknown && (month > 0 || day > 31):
				return "", "", NotMoment
			case unknown:
				return "", "", UnknownMonth
			}
			return fmt.Sprintf("%04d-%02d-%02d", year, month, day), text[at:], NoFault
		}
	}
	return "", "", NotMoment
}

// plainClock converts the time of day and zone that follow a date to the form that parseMoment reads. If text is empty,
// so is the result.
func plainClock(text string) (clock string, ok bool) {
	afternoon := ""
	text = strings.TrimLeft(text, " ,.")
	for text != "" && (text[0] < '0' || text[0] > '9') { // skip the words between the date and the time
		if h, after := cutHalf(text); h != "" {
			afternoon = h
			text = strings.TrimLeft(after, " ,.")
			continue
		}
		word, end := nextPart(text, 0)
		if word == "" || end > len(word) || !findWord(word).beside {
			return "", false
		}
		text = strings.TrimLeft(text[end:], " ,.")
	}
	if text == "" {
		return "", true
	}
	parts := writtenClock.FindStringSubmatch(text)
	if parts == nil {
		return "", false
	}
	zone := strings.TrimLeft(parts[5], " ")
	if h, after := cutHalf(zone); h != "" {
		afternoon = h
		zone = after
	}
	if parts[2] == "" && afternoon == "" && !startsWithAny(zone, "h", "Uhr") {
		return "", false // a bare number is not a time of day
	}
	for _, unit := range []string{"Uhr", "h", "s"} {
		if rest, found := strings.CutPrefix(zone, unit); found && (rest == "" || rest[0] == ' ') {
			zone = rest
		}
	}
	clock = fmt.Sprintf(" %s:%s:%s.%s0", parts[1], cmp.Or(parts[2], "00"), cmp.Or(parts[3], "00"), parts[4])
	return strings.TrimRight(clock+" "+afternoon+" "+strings.TrimSpace(zone), " "), true
}

func startsWithAny(text string, all ...string) bool {
	return slices.ContainsFunc(all, func(s string) bool { return strings.HasPrefix(text, s) })
}

// cutHalf removes a leading AM or PM marker in any supported language, and returns it as "AM" or "PM".
func cutHalf(text string) (found, after string) {
	parts := half.FindStringSubmatch(text)
	switch {
	case parts == nil:
		return "", text
	case strings.EqualFold(parts[1], "p"), parts[3] != "":
		found = "PM"
	default:
		found = "AM"
	}
	return found, strings.TrimLeft(text[len(parts[0]):], " ")
}

// Read parses a date and time in any supported form, and returns Unix microseconds. The rules before schema.TimeRules do
// not accept localised dates.
func Read(text string, order DateOrder, zone *time.Location, rules schema.Rules) (int64, Fault) {
	at, fault := parseMoment(text, order, zone)
	if fault == NoFault || fault == Ambiguous || rules.Before(schema.TimeRules) {
		return at, fault
	}
	switch plain, unread := plainDate(text); unread {
	case NoFault:
		return parseMoment(plain, order, zone)
	case UnknownMonth:
		return 0, unread
	default:
		return 0, fault
	}
}
