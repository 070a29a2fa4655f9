package value_test

import (
	"testing"

	"cohort/dataplane/table/value"
)

func TestAnswer_RecognisesCommonSpellingsOfRightAndWrong(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		texts        []string
		right, known bool
	}{
		{[]string{
			"1", "1.0", "1.00", "1,0", " 1 ", "true", "True", "TRUE", "t", "yes", "Y", "correct", "Right",
			"WAHR", "richtig", "Ja", "VRAI", "oui", "VERDADERO", "sí", "SÍ", "si\u0301", "si", "correcto",
		}, true, true},
		{[]string{
			"0", "0.0", "0.00", "0,0", "false", "False", "f", "no", "N", "INCORRECT", "wrong",
			"FALSCH", "nein", "FAUX", "non", "FALSO", "incorrecto",
		}, false, true},
		{[]string{
			"", " ", "2", "10", "01", "-1", "+1", "1.", "1,", "1.5", "0.01", "1.0.0", "1,000.0", "1;0", "1e0", "100 %", "½",
			"NA", "null", "tru", "truer", "right?", "vero", "si.",
		}, false, false},
	} {
		for _, text := range c.texts {
			if right, known := value.Answer(text); right != c.right || known != c.known {
				t.Errorf("%q is right: %t, known: %t", text, right, known)
			}
		}
	}
}
