package logtest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/mask"
)

// ByID returns events in order of their ids.
func ByID(events []dataplane.Event) []dataplane.Event {
	return slices.SortedFunc(slices.Values(events), func(a, b dataplane.Event) int { return dataplane.Shortlex(a.ID, b.ID) })
}

// Events returns the events that are expected for rows.
func Events(rows []Answer) []dataplane.Event {
	mask := mask.New([]byte("k"))
	events := []dataplane.Event{}
	for _, r := range rows {
		events = append(events, dataplane.Event{
			Student: mask.Mask(fmt.Sprint(r.User)), Time: r.at.UnixMicro(), ID: fmt.Sprint(r.id), Item: r.Item, Skill: r.Skill,
			Correct: r.Correct, Elapsed: int64(r.ms),
		})
	}
	return events
}

// Diff returns the differences between got and the events expected for rows, or "" if they are equal.
func Diff(rows []Answer, got []dataplane.Event) string {
	if slices.Equal(Events(rows), got) { // much faster than gocmp for many events
		return ""
	}
	d := gocmp.Diff(Events(rows), got)
	return d[:min(len(d), 2000)]
}

// MustFail checks that err is a single-line *InputError that contains all parts.
func MustFail(t testing.TB, err error, parts ...string) {
	t.Helper()
	if _, ok := errors.AsType[*dataplane.InputError](err); !ok {
		t.Errorf("no InputError: %v", err)
		return
	}
	for _, p := range parts {
		if !strings.Contains(err.Error(), p) {
			t.Errorf("%q does not say %q", err, p)
		}
	}
	if strings.ContainsAny(err.Error(), "\n\r") {
		t.Errorf("several lines: %q", err)
	}
}
