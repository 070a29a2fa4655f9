package table

import (
	"testing"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// The mapper's fast path skips normalisation and ID checks for plain words. That is correct only if those steps would
// never change or reject such a word.
func FuzzWordsMeanWhatTheySay(f *testing.F) {
	for _, text := range []string{"", "12", "p1e20", "1e20", "-1", "1e+05", "12.0", "1E+05", "AJw=", "a b ", "a_1-b"} {
		f.Add(text)
	}
	m := NewMapper(settings.DefaultColumns(), nil, Bounds{})
	f.Fuzz(func(t *testing.T, text string) {
		kinds := literal.KindsOf(text)
		if kinds.Within(literal.WordBytes) && value.ID(text) != text {
			t.Errorf("%q is the id %q", text, value.ID(text))
		}
		if kinds.IsWord() && (m.idFault(schema.FieldID, text) != "" || roundedFloat.MatchString(text) || exponentNumber.MatchString(text)) {
			t.Errorf("%q is a float, or no id", text)
		}
	})
}
