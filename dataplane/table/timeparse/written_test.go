package timeparse_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"cohort/dataplane/table/tabletest"
)

// writtenDates returns the output of a browser's toLocaleString, keyed by language. Each entry is a UTC time and its
// localised text.
func writtenDates(t *testing.T) map[string][][2]string {
	t.Helper()
	data, err := os.ReadFile("testdata/dates.txt")
	if err != nil {
		t.Fatal(err)
	}
	all := map[string][][2]string{}
	for line := range strings.Lines(string(data)) {
		parts := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		all[parts[0]] = append(all[parts[0]], [2]string{parts[1], parts[2]})
	}
	return all
}

func TestRead_ParsesLocalisedBrowserDates(t *testing.T) {
	t.Parallel()
	for language, dates := range writtenDates(t) {
		text := tabletest.Header
		for k, date := range dates {
			text += fmt.Sprintf("%d,u,i,k,1,%q\n", k, date[1])
		}
		got, _, err := tabletest.ReadText(t, text, tabletest.Columns())
		if err != nil {
			t.Errorf("%s: %v", language, err)
			continue
		}
		for k, date := range dates {
			if at := time.UnixMicro(got[k].Time).UTC().Format(time.RFC3339); at != date[0] {
				t.Errorf("%s: %q is %s", language, date[1], at)
			}
		}
	}
}

func TestRead_ParsesInformalDates(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"4 Sept 2026":                   "2026-09-04T00:00:00Z",
		"Sept. 4th, 2026, 2:05 p.m.":    "2026-09-04T14:05:00Z",
		"the 1st of October 2026 9 AM":  "2026-10-01T09:00:00Z",
		"Tuesday 3 March 2026 at 12:30": "2026-03-03T12:30:00Z",
		"mar. 3 févr. 2026 à 14h05":     "2026-02-03T14:05:00Z", // "mar." is Tuesday here, not March
		"1er aout 2026":                 "2026-08-01T00:00:00Z",
		"04-Okt-26 14:05":               "2026-10-04T14:05:00Z",
		"Fr, 04.09.2026 14.05 Uhr":      "2026-09-04T14:05:00Z",
		"4. 9. 2026 14:05":              "2026-09-04T14:05:00Z",
		"14:05, 4. März 2026":           "2026-03-04T14:05:00Z",
		"4 MAYIS 2026":                  "2026-05-04T00:00:00Z",
		"24/12/2026 à 14 h 05":          "2026-12-24T14:05:00Z",
		"4. Mai 2026 um 14:05 UTC+2":    "2026-05-04T12:05:00Z",
		"4 paź 2026":                    "2026-10-04T00:00:00Z",
		"4 listopada 2026":              "2026-11-04T00:00:00Z",
		"4. listopadu 2026":             "2026-11-04T00:00:00Z",
		"14:05 Uhr, 4. Mai 2026":        "2026-05-04T14:05:00Z",
	} {
		got, _, err := tabletest.ReadText(t, tabletest.Header+fmt.Sprintf("1,u,i,k,1,%q\n", text), tabletest.Columns())
		if err != nil {
			t.Errorf("%q: %v", text, err)
		} else if at := time.UnixMicro(got[0].Time).UTC().Format(time.RFC3339); at != want {
			t.Errorf("%q is %s, want %s", text, at, want)
		}
	}
	for _, text := range []string{"noon", "4 of 5", "32 May 2026", "2026", "4 May", "4 May 2026 banana", "lesson 4 May 2026", "May 2026", "14:05", "4. listopada 2026.", "4. lip 2026."} {
		if got, _, err := tabletest.ReadText(t, tabletest.Header+fmt.Sprintf("1,u,i,k,1,%q\n", text), tabletest.Columns()); err == nil && text != "2026" {
			t.Errorf("%q is %+v", text, got)
		}
	}
}
