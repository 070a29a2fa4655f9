package table

import (
	"testing"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/value"
)

// No rule that a word is spared would have changed or refused it.
func FuzzWordsMeanWhatTheySay(f *testing.F) {
	for _, text := range []string{"", "12", "p1e20", "1e20", "-1", "1e+05", "12.0", "1E+05", "AJw=", "a b ", "a_1-b"} {
		f.Add(text)
	}
	m := NewMapper(settings.DefaultColumns(), nil, Bounds{})
	f.Fuzz(func(t *testing.T, text string) {
		kinds := kindsOf(text)
		if kinds.within(wordBytes) && value.ID(text) != text {
			t.Errorf("%q is the id %q", text, value.ID(text))
		}
		if kinds.isWord() && (m.idFault(FieldID, text) != "" || rounded.MatchString(text) || exponent.MatchString(text)) {
			t.Errorf("%q is a float, or no id", text)
		}
	})
}

func FuzzISOTimesAreReadAsAllOthers(f *testing.F) {
	for _, text := range []string{"2024-02-29 23:59:59", "2024-13-01T24:00:00.5Z", "2024-01-02 03:04:05 pm", "2024-01-02T03:04:05,25-01:30", "2024-01-02 03:04:056"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		short, long := momentParser{rest: text}, momentParser{rest: text}
		if !short.takeISO() {
			return
		}
		short.parseFraction()
		short.parseAfterSeconds()
		long.parseDate(unknownOrder)
		if long.parseClock(); short != long {
			t.Errorf("%q: %+v, want %+v", text, short, long)
		}
	})
}

func TestHasOnlyDigits_EveryByteInEveryPosition(t *testing.T) {
	t.Parallel()
	for at := range 19 {
		for c := range 256 {
			text := []byte("0123456789987654321")
			text[at] = byte(c)
			if got, want := hasOnlyDigits(text), '0' <= c && c <= '9'; got != want {
				t.Fatalf("hasOnlyDigits(%q) = %v, want %v", text, got, want)
			}
		}
	}
}
