package mask

import (
	"net/url"
	"regexp"
	"strings"
	"unicode"

	"cohort/dataplane/phrase"
)

// Redacted is the placeholder for the ID of an erased student in file names and messages.
const Redacted = "***"

// maxIDBytes is the length of the longest ID that a Redactor finds.
const maxIDBytes = 128

// Redactor removes the IDs of erased students from file names and messages. Only the hashes of the IDs are known, so it
// tests every substring that begins and ends at a word boundary. In "class3/pupil-42.csv", it finds "pupil-42" and
// "42", but not "4". A nil Redactor changes nothing. A Redactor is not safe for concurrent use.
type Redactor struct {
	isErased func(student string) bool
	segments map[string]string // cache of redacted path segments, which repeat in every row and every plan
}

// NewRedactor returns a Redactor for the IDs that isErased recognises.
func NewRedactor(isErased func(student string) bool) *Redactor {
	return &Redactor{isErased: isErased, segments: map[string]string{}}
}

// Name redacts the path of a file.
func (r *Redactor) Name(name string) string {
	if r == nil {
		return name
	}
	segments := strings.Split(name, "/")
	for k, segment := range segments {
		redacted, ok := r.segments[segment]
		if !ok {
			redacted = r.redact(segment, false)
			r.segments[segment] = redacted
		}
		segments[k] = redacted
	}
	return strings.Join(segments, "/")
}

// Text redacts a message. A standalone number, as in "row 42", is not treated as an ID.
func (r *Redactor) Text(text string) string {
	if r == nil {
		return text
	}
	return r.redact(text, true)
}

var rowOfFile = regexp.MustCompile(`(?s)^(.*?)(` + phrase.RowSeparator + `\d+)(.*)$`)

// Place redacts the location of a row, such as "pupil-42.csv, row 17".
func (r *Redactor) Place(place string) string {
	if m := rowOfFile.FindStringSubmatch(place); m != nil {
		return r.Name(m[1]) + m[2] + r.Text(m[3])
	}
	return r.Text(place)
}

// compoundNumber matches dates, times and IP addresses, whose parts are not IDs.
var compoundNumber = regexp.MustCompile(`\b(\d{4}-\d\d-\d\d|\d\d:\d\d:\d\d|\d+(\.\d+){3}(:\d+)?)`)

// redact scans text from left to right, and replaces the longest erased ID that starts at each word boundary. If
// keepNumbers is true, it leaves standalone numbers unchanged.
func (r *Redactor) redact(text string, keepNumbers bool) string {
	bounds := wordBoundaries(text)
	compounds := compoundNumber.FindAllStringIndex(text, -1)
	isID := func(from, to int) bool {
		id := text[from:to]
		if id != strings.TrimSpace(id) || !strings.ContainsFunc(id, isAlphanumeric) || (keepNumbers && isLoneNumber(text, from, to)) {
			return false
		}
		for _, c := range compounds {
			if c[0] <= from && to <= c[1] {
				return false
			}
		}
		return r.isErased(id) || r.isEscapedID(id)
	}
	longest := maxIDBytes
	if strings.Contains(text, "%") {
		longest *= len("%C3")
	}
	var out strings.Builder
	copied := 0
	for k, from := range bounds {
		if from < copied {
			continue
		}
		end := 0
		for _, to := range bounds[k+1:] {
			if to-from > longest {
				break
			}
			if isID(from, to) {
				end = to
			}
		}
		if end > 0 {
			out.WriteString(text[copied:from] + Redacted)
			copied = end
		}
	}
	return out.String() + text[copied:]
}

// isEscapedID reports whether text is the percent-encoded ID of an erased student, as in the Hive partition name
// user_id=ann%40example.org.
func (r *Redactor) isEscapedID(text string) bool {
	id, err := url.PathUnescape(text)
	return err == nil && id != text && r.isErased(id)
}

func isAlphanumeric(c rune) bool { return unicode.IsLetter(c) || unicode.IsDigit(c) }

// wordBoundaries returns the offsets around punctuation, between letters and digits, and where the case changes.
func wordBoundaries(text string) (bounds []int) {
	last := ' '
	for k, c := range text {
		if !isAlphanumeric(c) || !isAlphanumeric(last) || unicode.IsDigit(c) != unicode.IsDigit(last) || (unicode.IsUpper(c) && unicode.IsLower(last)) {
			bounds = append(bounds, k)
		}
		last = c
	}
	return append(bounds, len(text))
}

var endOfNumber = regexp.MustCompile(`^([,:;.)]*( |$))`)

// isLoneNumber reports whether text[from:to] is a number that forms a separate word in a sentence.
func isLoneNumber(text string, from, to int) bool {
	return strings.Trim(text[from:to], "0123456789.") == "" && (from == 0 || text[from-1] == ' ' || text[from-1] == '(') && endOfNumber.MatchString(text[to:])
}
