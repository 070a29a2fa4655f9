package jobfile_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
)

func TestWarnings_SayWhenFreshDiscardsStoredAnswers(t *testing.T) {
	t.Parallel()
	for input, keepsAnswers := range map[string]bool{
		"source: {kind: lake, lake: {url: /logs}}":                                                  true,
		"source: {kind: postgres, postgres: {url: 'env:URL', table: answers, key: id}}":             true,
		"source: {kind: postgres, postgres: {url: 'env:URL', table: answers, key: id, mode: full}}": false,
		"source: {kind: attempts}":                                                                  false,
		"data: {events: log.csv}":                                                                   false,
	} {
		for _, fresh := range []bool{false, true} {
			warnings := jobfile.Warnings([]byte("name: a\nkind: pipeline\n"+input), time.Time{}, fmt.Sprint("fresh=", fresh))
			got := strings.Contains(strings.Join(warnings, "\n"), "fresh: ")
			if want := fresh && keepsAnswers; got != want {
				t.Errorf("%s with fresh=%t: got %q, want a warning: %t", input, fresh, warnings, want)
			}
		}
	}
}

func TestWarnings_AcceptFreshGraph(t *testing.T) {
	const file = "name: a\nkind: graph\nfresh: true\nstages: [{name: a, kind: exec, exec: {command: [sh]}}]"
	if got := jobfile.Warnings([]byte(file), time.Time{}); len(got) > 0 {
		t.Errorf("warnings = %q, want none", got)
	}
}
