package reword

import "testing"

func TestStored_RewordsKnownPhrasesOnly(t *testing.T) {
	for stored, want := range map[string]string{
		"the number is no time in s but one in ms": "the number is not a plausible time in s, but it is in ms",
		"time before 1990":                         "time before 1990",
	} {
		if got := Stored(stored); got != want {
			t.Errorf("Stored(%q) = %q, want %q", stored, got, want)
		}
	}
}
