package value

import "strings"

// Answer reports whether a text in a column of answers means a right one. It knows 1 and 0, also with
// decimals, and the words that programs and spreadsheets write in English, German, French and Spanish,
// in upper or lower case. known is false for any other text.
func Answer(text string) (right, known bool) {
	s := strings.ToLower(Name(text))
	switch s {
	case "1", "true", "t", "yes", "y", "correct", "right",
		"wahr", "richtig", "ja", "vrai", "oui", "verdadero", "sí", "si", "correcto":
		return true, true
	case "0", "false", "f", "no", "n", "incorrect", "wrong",
		"falsch", "nein", "faux", "non", "falso", "incorrecto":
		return false, true
	}
	return answerNumber(s)
}

// answerNumber reads 1 and 0 with decimals, which are all zeros: 1.0, or 1,0 in a spreadsheet whose
// language has decimal commas.
func answerNumber(s string) (right, known bool) {
	if len(s) < 3 || s[0] != '0' && s[0] != '1' || s[1] != '.' && s[1] != ',' {
		return false, false
	}
	known = strings.Trim(s[2:], "0") == ""
	return known && s[0] == '1', known
}
