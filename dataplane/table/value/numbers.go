package value

import "strings"

// WholeNumbers reports whether the names in a column, apart from missing values, are all whole numbers, written as 12
// or 12.0. If so, 12.0 and 12 are the same name (see WithoutDecimals), because pandas writes 12.0 when a numeric column
// has an empty cell. Any other name, such as 12.5, 007 or a word, shows that the column holds text, and then all names
// stay as written.
//
// names must cover the whole log. The result then depends neither on how the log is split into files and increments,
// nor on the order of its rows.
func WholeNumbers(names []string) bool {
	for _, name := range names {
		if _, ok := wholeNumber(name); !ok && !Missing(name) {
			return false
		}
	}
	return true
}

// WithoutDecimals removes zero decimals from a whole number, so 12.0 becomes 12. Other names are returned unchanged.
// See WholeNumbers for when this applies.
func WithoutDecimals(name string) string {
	whole, _ := wholeNumber(name)
	return whole
}

// wholeNumber removes the decimals from a whole number in plain notation. It returns s and false for any other text,
// including numbers with non-zero decimals or a leading zero.
func wholeNumber(s string) (whole string, ok bool) {
	whole, decimals, dot := strings.Cut(s, ".")
	if dot && (decimals == "" || strings.Trim(decimals, "0") != "") {
		return s, false
	}
	digits := strings.TrimPrefix(whole, "-")
	if digits == "" || (digits[0] == '0' && whole != "0") { // no digits, a leading zero, or -0
		return s, false
	}
	for k := range len(digits) {
		if digits[k] < '0' || digits[k] > '9' {
			return s, false
		}
	}
	return whole, true
}
