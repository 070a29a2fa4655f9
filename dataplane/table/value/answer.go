package value

import "strings"

// Answer reports whether text marks an answer as correct. It accepts 1 and 0, with or without decimals, and the words
// that programs and spreadsheets write in English, German, French and Spanish, in any letter case. known is false for
// any other text.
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

// answerNumber parses 1 and 0 followed by zero decimals, such as 1.0, or 1,0 with a decimal comma.
func answerNumber(s string) (right, known bool) {
	if len(s) < len("1.0") {
		return false, false
	}
	isBit := s[0] == '0' || s[0] == '1'
	hasMark := s[1] == '.' || s[1] == ','
	if !isBit || !hasMark || strings.Trim(s[2:], "0") != "" {
		return false, false
	}
	return s[0] == '1', true
}
