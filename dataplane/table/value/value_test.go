package value_test

import (
	"testing"
	"unicode/utf8"

	"cohort/dataplane/table/value"
)

func TestMissing_RecognisesMissingValueMarkers(t *testing.T) {
	t.Parallel()
	for _, s := range []string{"", "NA", "N/A", "n/a", "nan", "NaN", "NULL", "null", "Null", `\N`, "None", "none", "<NA>", "#N/A"} {
		if !value.Missing(s) {
			t.Errorf("%q is a value", s)
		}
	}
	for _, s := range []string{"Na", "na", "0", "-", "None of the above", "nano", "Nana", "NAND", `\n`, "Nullstellen", "N"} {
		if value.Missing(s) {
			t.Errorf("%q is missing", s)
		}
	}
}

func TestNameAndID_ReturnNormalForm(t *testing.T) {
	t.Parallel()
	for s, want := range map[string]string{
		" E\u0301nergie ": "\u00c9nergie", "\u00c9nergie": "\u00c9nergie", "\u1112\u1161\u11ab": "\ud55c", "1.0": "1.0", "x²": "x²",
	} {
		if got := value.Name(s); got != want {
			t.Errorf("%q is %q, want %q", s, got, want)
		}
	}
	for s, want := range map[string]string{
		"41.0": "41", "41.00": "41", "-7.0": "-7", "0.0": "0", "41.5": "41.5", "041.0": "041.0", "41.": "41.", ".0": ".0", "v1.0": "v1.0", "1.0.0": "1.0.0",
	} {
		if got := value.ID(s); got != want {
			t.Errorf("%q is %q, want %q", s, got, want)
		}
	}
}

// Invisible characters do not distinguish names, unless they affect rendering.
func TestName_IgnoresInvisibleCharacters(t *testing.T) {
	t.Parallel()
	for want, all := range map[string][]string{
		"linear equations": {
			"linear  equations", "linear\u00a0equations", " linear\tequations\u200b", "\ufefflinear equations", "lin\u00adear equations\u2060",
			"\u200elinear\u202f\u200b equations\u200f", "linear\r\nequations", "linear\u200c equations\u200d", "lin\u200dear equations",
		},
		"caf\u00e9": {"cafe\u200b\u0301", "caf\u00e9\u200d", "cafe\u0301\u200c"},
		"\u0645\u06cc\u200c\u062e\u0648\u0627\u0647\u0645": {"\u0645\u06cc\u200c\u062e\u0648\u0627\u0647\u0645\u200c"}, // Persian: two parts of one word
		"\u0d28\u0d4d\u200d":         {"\u0d28\u0d4d\u200d "},              // Malayalam: the joiner forms a distinct letter
		"\U0001f468\u200d\U0001f3eb": {"\U0001f468\u200d\U0001f3eb\u200b"}, // the teacher emoji
		"a\xffb":                     {"a\xffb"},                           // invalid UTF-8 is unchanged
	} {
		for _, s := range append(all, want) {
			if got := value.Name(s); got != want {
				t.Errorf("%q is %q, want %q", s, got, want)
			}
		}
	}
	if a, b := value.Name("\u0645\u06cc\u200c\u062e"), value.Name("\u0645\u06cc\u062e"); a == b {
		t.Errorf("two words are %q", a)
	}
	if value.StoredID("a  b\u200b") != "a  b\u200b" || value.StoredID(" 41.0 ") != "41" {
		t.Error("hashes of ids that are stored are no longer found")
	}
}

func TestWholeNumbers_IsFalseIfAnyNameIsNotAnInteger(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		names []string
		want  bool
	}{
		{[]string{"41", "41.0", "7.0"}, true},
		{[]string{"41.0", "", "-1"}, true},
		{[]string{"41", "41.0", "41.5"}, false},
		{[]string{"1", "1.0", "1.1"}, false},
		{[]string{"41", "41.0", "sets"}, false},
		{[]string{"007", "7.0"}, false},
	} {
		if got := value.WholeNumbers(c.names); got != c.want {
			t.Errorf("%q: %t", c.names, got)
		}
	}
}

func TestVocabulary_FindsNameInAnyEquivalentForm(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		names []string
		ask   string
		want  int // −1 if unknown
	}{
		{[]string{"e\u0301", "b"}, "\u00e9", 0},
		{[]string{"b", "\u00e9"}, " e\u0301", 1},
		{[]string{"\u00e9", "e\u0301"}, "e\u0301", 1}, // the model was trained with both forms
		{[]string{"7", "41"}, "41.0", 1},
		{[]string{"7.0", "41.0"}, "41", 1},
		{[]string{"41", "41.0"}, "41.0", 1},
		{[]string{"7", "41", "NA"}, "7.0", 0},
		{[]string{"1", "1.1"}, "1.0", -1},
		{[]string{"7", "45", "7+45"}, "45.0", 1},
		{[]string{"7", "45", "7+45"}, "45+7.0", 2},
		{[]string{"7", "1.5", "7+45"}, "7.0", -1},
		{[]string{"sets\u200b", "b"}, "sets", 0},
		{[]string{"sets  of", "sets of"}, "sets  of", 0}, // the model was trained with both forms
		{[]string{"7"}, "8", -1},
		{nil, "8", -1},
	} {
		k, known := value.NewVocabulary(c.names).Find(c.ask)
		if known != (c.want >= 0) || known && k != c.want {
			t.Errorf("%q in %q is %d, %t; want %d", c.ask, c.names, k, known, c.want)
		}
	}
}

func TestClock_RejectsTimesInWrongUnit(t *testing.T) {
	t.Parallel()
	const of2024 = 1_710_000_000_000_000
	for at, want := range map[int64]bool{of2024: true, of2024 * 1000: false, of2024 / 1000: false, 0: false, 5_000_000: false} {
		if value.IsPlausibleDate(at) != want {
			t.Errorf("%d is a clock's: %t", at, !want)
		}
	}
}

// Normalisation is idempotent, and a vocabulary finds each of its names by the normal form.
func FuzzNames(f *testing.F) {
	f.Add("41.0", "E\u0301nergie")
	f.Add("-0.0", "\u1112\u1161\u11ab")
	f.Fuzz(func(t *testing.T, a, b string) {
		for _, s := range []string{a, b} {
			if name := value.Name(s); utf8.ValidString(s) && value.Name(name) != name {
				t.Errorf("%q has the forms %q and %q", s, name, value.Name(name))
			}
			if id := value.ID(s); utf8.ValidString(s) && value.ID(id) != id {
				t.Errorf("%q has the forms %q and %q", s, id, value.ID(id))
			}
		}
		v := value.NewVocabulary([]string{a, b})
		for k, s := range []string{a, b} {
			if got, known := v.Find(s); !known || got != k && a != b {
				t.Errorf("%q is %d of %q, %q: %t", s, got, a, b, known)
			}
			if _, known := v.Find(value.Name(s)); !known {
				t.Errorf("%q is unknown by its one form", s)
			}
		}
	})
}
