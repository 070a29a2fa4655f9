package table

import (
	"encoding/base64"
	"math"
	"regexp"
	"strconv"
	"strings"

	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// Spreadsheets and other programs may round numeric ids, which merges different students. The original ids cannot be
// recovered from the log, so such ids are rejected with advice on how to export them.

// idFault returns why text is not a valid student, item, skill or answer id, or "" if it is valid. It detects numbers
// that a spreadsheet has shortened, floats that have lost digits, and the base64 decimals of Kafka Connect. Older rules
// apply fewer of these checks.
func (m *Mapper) idFault(f schema.Field, text string) string {
	switch {
	case m.Rules.Before(schema.FormRules), text == "", literal.IsWhole(text):
		return ""
	// The form 1.23E+15 is rejected in every field except the skill. The form 1E+05 is rejected in all fields.
	case f != schema.FieldSkill && isShortened(text),
		!m.Rules.Before(schema.TimeRules) && strings.Contains(text, "E+") && narrowNumber.MatchString(text):
		return "a spreadsheet has shortened the number to one such as 1.23E+15, so that several are the same: save the column as text"
	case m.Rules.Before(schema.TimeRules):
		return ""
	case isRounded(text):
		return "the number was a float, and has lost its last digits, so that several are the same: " +
			"keep the column as text or as whole numbers (pandas: dtype str or Int64), and save it again"
	case m.isBase64Decimal(f, text):
		return schema.DecimalFault
	}
	return ""
}

var (
	// narrowNumber matches a number that a spreadsheet abbreviated to fit a narrow column, such as 1E+05 for 123456.
	narrowNumber = regexp.MustCompile(`^[0-9]E\+[0-9]{2}$`)
	// exponentNumber matches how R (1e+05) and Java (1.2345678E7) write some whole numbers.
	exponentNumber = regexp.MustCompile(`^[0-9](\.[0-9]+)?e\+[0-9]{2}$|^[0-9]\.[0-9]+E[0-9]{1,2}$`)
)

// withoutExponent rewrites a whole number in exponent notation as plain digits, so that it matches the other ids in its
// column. It returns any other id unchanged.
func withoutExponent(id string) string {
	kinds := literal.KindsOf(id)
	mayHaveExponent := kinds&literal.FloatByte != 0 && kinds.Within(literal.NumberBytes)
	if !mayHaveExponent || !exponentNumber.MatchString(id) {
		return id
	}
	if v, err := strconv.ParseFloat(id, 64); err == nil && v == math.Trunc(v) && v < exactFloats {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return id
}

// exactFloats is the limit above which a float64 cannot represent every integer.
const exactFloats = 1 << 53

// roundedFloat matches the usual text forms of large whole-number floats.
var roundedFloat = regexp.MustCompile(`^-?[0-9](\.[0-9]+)?[eE]\+?[0-9]{2,3}$|^-?[0-9]{16,}\.0+$`)

// isRounded reports whether id is a float that is too large to distinguish adjacent integers.
func isRounded(id string) bool {
	mayBeFloat := literal.KindsOf(id).Within(literal.NumberBytes) && strings.ContainsAny(id, ".eE")
	if !mayBeFloat || !roundedFloat.MatchString(id) {
		return false
	}
	v, err := strconv.ParseFloat(id, 64)
	return err == nil && math.Abs(v) >= exactFloats
}

// isBase64Decimal reports whether an ID is a number that Kafka Connect encoded as base64 bytes, such as AJw= for 156. Real
// IDs may also look like base64, so it returns true only if the first 1,000 values of the column are all such numbers.
// If the column cannot be reread, it returns true only for numbers of at most four bytes.
func (m *Mapper) isBase64Decimal(f schema.Field, text string) bool {
	const maxUnconfirmedBytes = 4 // maximum size in bytes if the column cannot be reread
	if !strings.HasSuffix(text, "=") {
		return false
	}
	n := base64DecimalLength(text)
	if n == 0 {
		return false
	}
	if m.columnScan == nil {
		return n <= maxUnconfirmedBytes
	}
	if m.decimals[f] == nil {
		m.decimals[f] = new(m.startsWithDecimals(f))
	}
	return *m.decimals[f]
}

// startsWithDecimals rereads a field's column, and reports whether its first values are all base64-encoded numbers.
func (m *Mapper) startsWithDecimals(f schema.Field) bool {
	const maxSamples = 1000
	allDecimals := true
	seen := 0
	err := m.columnScan(m.names[f], func(text string) bool {
		text = strings.TrimSpace(text)
		if !value.Missing(text) {
			allDecimals = base64DecimalLength(text) > 0
			seen++
		}
		return allDecimals && seen < maxSamples
	})
	return allDecimals && err == nil
}

// base64DecimalLength returns the byte length of a base64-encoded positive number of at most 64 bits. It returns 0 if text is
// not such a number.
func base64DecimalLength(text string) int {
	const (
		maxBytes     = 8
		minTextBytes = 3 // fewer bytes are often printable by chance
		signBit      = 0x80
	)
	isUnprintable := func(r rune) bool { return r < ' ' || r > '~' }
	raw, err := base64.StdEncoding.DecodeString(text)
	switch {
	case err != nil, len(raw) == 0, len(raw) > maxBytes, raw[0] >= signBit:
		return 0
	case len(raw) > 1 && raw[0] == 0 && raw[1] < signBit:
		return 0 // an unnecessary leading zero byte, which Java never writes
	case len(raw) >= minTextBytes && !strings.ContainsFunc(string(raw), isUnprintable):
		return 0 // the bytes are printable text, such as "User:12", and not a number
	}
	return len(raw)
}
