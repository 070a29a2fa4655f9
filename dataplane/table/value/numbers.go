package value

import "strings"

// WholeNumbers reports whether the names in a column are all whole numbers, written as 12 or as
// 12.0, which is how pandas writes a column of numbers that has an empty cell. Only then do 12.0
// and 12 mean the same name, see WithoutDecimals. A single other name (12.5, 1.1, 007, a word)
// shows that the names are texts, and each of them stays as it is written. Missing values are
// ignored.
//
// The names must be those of the whole log. The result then depends neither on how the log is
// divided into files and increments, nor on the order of its rows.
func WholeNumbers(names []string) bool {
	for _, name := range names {
		if _, ok := wholeNumber(name); !ok && !Missing(name) {
			return false
		}
	}
	return true
}

// WithoutDecimals returns the form of a name in a column of WholeNumbers: 12 for 12.0. Other names
// are returned unchanged.
func WithoutDecimals(name string) string {
	whole, _ := wholeNumber(name)
	return whole
}

// wholeNumber removes the decimals from a whole number in plain notation. If s is not one, because
// its decimals are not all zeros or it has a leading zero, it returns s unchanged and false.
func wholeNumber(s string) (whole string, ok bool) {
	whole, decimals, dot := strings.Cut(s, ".")
	if dot && (decimals == "" || strings.Trim(decimals, "0") != "") {
		return s, false
	}
	digits := strings.TrimPrefix(whole, "-")
	if digits == "" || digits[0] == '0' && whole != "0" {
		return s, false
	}
	for k := range len(digits) {
		if digits[k] < '0' || digits[k] > '9' {
			return s, false
		}
	}
	return whole, true
}
