package literal

import (
	"math"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// ParseWhole parses a whole number. It may have decimals if they are all zeros.
func ParseWhole(s string) (int64, bool) {
	if v, ok := WholeNumber(s); ok {
		return v, true
	}
	whole, part, _ := strings.Cut(s, ".")
	v, err := strconv.ParseInt(whole, 10, 64)
	return v, err == nil && strings.Trim(part, "0") == ""
}

// ParseDecimal parses a decimal number and returns it multiplied by 10^places. Any remaining decimals are dropped. A
// number in exponent notation is rounded instead. It returns false if s is not a number or the result overflows.
func ParseDecimal(s string, places int) (int64, bool) {
	if KindsOf(s)&FloatByte != 0 && strings.ContainsAny(s, "eE") {
		return parseExponent(s, places)
	}
	whole, part, _ := strings.Cut(s, ".")
	digits := strings.TrimPrefix(whole, "-")
	if digits == "" || digits[0] == '+' || !AreDigits(part) {
		return 0, false
	}
	v, ok := ParseWhole(digits)
	if !ok {
		return 0, false
	}
	for k := range places { // shift the decimals into v
		if v > math.MaxInt64/10-1 { // another digit could overflow
			return 0, false
		}
		v *= 10
		if k < len(part) {
			v += int64(part[k] - '0')
		}
	}
	if whole != digits { // the number has a minus sign
		v = -v
	}
	return v, true
}

// AreDigits reports whether s is empty or consists only of ASCII digits.
func AreDigits(s string) bool { return KindsOf(s).Within(DigitByte) }

// parseExponent parses a number such as 1.7356503e9, which spreadsheets and data frames write. It returns the number
// multiplied by 10^places and rounded.
func parseExponent(s string, places int) (int64, bool) {
	v, err := strconv.ParseFloat(s, 64)
	v = math.Round(v * math.Pow10(places))
	if err != nil || math.Abs(v) >= math.MaxInt64 {
		return 0, false
	}
	return int64(v), true
}

// IsNumber reports whether s is a number rather than a date or other text.
func IsNumber(s string) bool {
	s = strings.TrimPrefix(s, "-")
	startsWithDigit := s != "" && s[0] >= '0' && s[0] <= '9'
	if !startsWithDigit || !KindsOf(s).Within(NumberBytes) || strings.Count(s, ".") > 1 {
		return false
	}
	// A sign may occur only in an exponent. That rules out dates such as 2024-01-02.
	return AreDigits(strings.Replace(s, ".", "", 1)) || strings.ContainsAny(s, "eE")
}

// IsNonDigit reports whether r is not an ASCII digit.
func IsNonDigit(r rune) bool { return r < '0' || r > '9' }

// FoldWord returns a word in lower case and without accents, because people often omit them.
func FoldWord(word string) string {
	decomposed := norm.NFD.String(strings.ToLower(word))
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Mn, r): // an accent
			return -1
		case r == 'ı':
			return 'i'
		case r == 'ł':
			return 'l'
		case r == 'ø':
			return 'o'
		}
		return r
	}, decomposed)
}
