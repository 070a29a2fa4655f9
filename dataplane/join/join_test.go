package join_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/join"
)

// at returns a time on 2 March 2026 in Unix microseconds, given as a duration since midnight UTC.
func at(clock string) int64 {
	d, err := time.ParseDuration(clock)
	if err != nil {
		panic(err)
	}
	return time.Date(2026, time.March, 2, 0, 0, 0, 0, time.UTC).Add(d).UnixMicro()
}

// describe returns the steps as words: r0 is row 0, a1 is attempt 1, and a1@r0 is that attempt in the row's place.
func describe(steps []join.Step) string {
	var words []string
	for _, s := range steps {
		switch {
		case s.Attempt == join.None:
			words = append(words, fmt.Sprint("r", s.Row))
		case s.Row == join.None:
			words = append(words, fmt.Sprint("a", s.Attempt))
		default:
			words = append(words, fmt.Sprintf("a%d@r%d", s.Attempt, s.Row))
		}
	}
	return strings.Join(words, " ")
}

type joinCase struct {
	rows      []dataplane.Event
	attempts  []join.Attempt
	zone      string
	regrades  bool
	want      string
	undecided int
}

func checkJoins(t *testing.T, cases map[string]joinCase) {
	t.Helper()
	for name, c := range cases {
		zone, err := time.LoadLocation(c.zone)
		if err != nil {
			t.Fatal(err)
		}
		r := join.Export{Rows: c.rows, Zone: zone, MatchesRegrades: c.regrades}.Join(c.attempts)
		if got := describe(r.Steps); got != c.want || r.Undecided != c.undecided {
			t.Errorf("%s: got %q with %d undecided, want %q with %d", name, got, r.Undecided, c.want, c.undecided)
		}
	}
}

func TestJoin_MatchesByID(t *testing.T) {
	t.Parallel()
	rows := []dataplane.Event{{ID: "1", Skill: "s", Time: at("9h")}, {ID: "2", Skill: "s", Time: at("10h")}}
	numbered := []dataplane.Event{{ID: "1", Skill: "s", Time: 1}, {ID: "2", Skill: "s", Time: 2}}
	twoSkills := []dataplane.Event{{ID: "1", Skill: "a", Time: at("9h")}, {ID: "1", Skill: "b", Time: at("9h")}}
	twoItems := []dataplane.Event{{ID: "1", Item: "p", Skill: "s", Time: at("9h")}, {ID: "1", Item: "q", Skill: "s", Time: at("9h")}}
	late := at("20h")
	checkJoins(t, map[string]joinCase{
		"without a time":  {rows: rows, attempts: []join.Attempt{{ID: "1", Skill: "s", Time: late, Untimed: true}}, want: "a0@r0 r1"},
		"with a time":     {rows: rows, attempts: []join.Attempt{{ID: "1", Skill: "s", Time: late}}, want: "r1 a0"},
		"another outcome": {rows: rows, attempts: []join.Attempt{{ID: "1", Skill: "s", Correct: true, Time: late}}, want: "r0 r1 a0"},
		"another skill":   {rows: rows, attempts: []join.Attempt{{ID: "1", Skill: "t", Time: late}}, want: "r0 r1 a0"},
		"a correction":    {rows: rows, attempts: []join.Attempt{{ID: "1", Skill: "s", Correct: true, Correction: true, Time: at("9h")}}, want: "a0@r0 r1"},
		"another course":  {rows: rows, attempts: []join.Attempt{{ID: "2", Suffix: "@old", Skill: "s", Time: late}}, want: "r0 a0"},
		"row numbers":     {rows: numbered, attempts: []join.Attempt{{ID: "1", Skill: "s", Time: late}}, want: "a0@r0 r1"},
		"two skills":      {rows: twoSkills, attempts: []join.Attempt{{ID: "1", Skill: "a+b", Time: late}}, want: "a0"},
		"two items":       {rows: twoItems, attempts: []join.Attempt{{ID: "1", Item: "q", Skill: "s", Time: late}}, want: "r0 a0"},
		"IDs come first": {
			rows: rows, want: "r0 a0 a1@r1", undecided: 0,
			attempts: []join.Attempt{{ID: "new", Skill: "s", Time: at("9h59m")}, {ID: "2", Skill: "s", Time: at("10h")}},
		},
	})
}

func TestJoin_MatchesByTime(t *testing.T) {
	t.Parallel()
	row := func(clock string) dataplane.Event { return dataplane.Event{Item: "q", Skill: "s", Time: at(clock)} }
	attempt := func(clock string) join.Attempt {
		return join.Attempt{ID: clock, Item: "q", Skill: "s", Time: at(clock)}
	}
	rows := []dataplane.Event{row("9h"), row("9h4m")}
	checkJoins(t, map[string]joinCase{
		"the nearest":       {rows: rows, attempts: []join.Attempt{attempt("9h1m")}, want: "a0 r1"},
		"one each":          {rows: rows[:1], attempts: []join.Attempt{attempt("9h"), attempt("9h1m")}, want: "a0 a1"},
		"five minutes":      {rows: rows, attempts: []join.Attempt{attempt("9h9m")}, want: "r0 a0"},
		"over five minutes": {rows: rows, attempts: []join.Attempt{attempt("9h9m1s")}, want: "r0 r1 a0"},
		"a late answer":     {rows: rows, attempts: []join.Attempt{attempt("8h")}, want: "a0 r0 r1", undecided: 2},
		"another item":      {rows: rows[:1], attempts: []join.Attempt{{ID: "a", Item: "p", Skill: "s", Time: at("9h")}}, want: "r0 a0", undecided: 1},
		"another outcome":   {rows: rows[:1], attempts: []join.Attempt{{ID: "a", Skill: "s", Correct: true, Time: at("9h1m")}}, want: "r0 a0"},
		"a correction":      {rows: rows[:1], attempts: []join.Attempt{{ID: "a", Skill: "s", Correct: true, Correction: true, Time: at("9h")}}, want: "a0"},
		"a date":            {rows: []dataplane.Event{row("0h")}, attempts: []join.Attempt{attempt("23h")}, want: "a0"},
		"the next day":      {rows: []dataplane.Event{row("0h")}, attempts: []join.Attempt{attempt("25h")}, want: "r0 a0"},
		"a local date":      {rows: []dataplane.Event{row("5h")}, attempts: []join.Attempt{attempt("27h")}, zone: "America/New_York", want: "a0"},
		"row numbers":       {rows: []dataplane.Event{{Item: "q", Skill: "s", Time: 1}}, attempts: []join.Attempt{attempt("9h")}, want: "r0 a0", undecided: 1},
	})
}

func TestIsFollowedBy_RequiresAttemptThatMatchesNoRow(t *testing.T) {
	t.Parallel()
	x := join.Export{Zone: time.UTC, Rows: []dataplane.Event{{ID: "1", Item: "q", Skill: "s", Time: at("0h")}, {ID: "2", Skill: "s", Time: at("1h")}}}
	for a, want := range map[join.Attempt]bool{
		{ID: "3", Time: at("25h")}: true,
		{ID: "1", Time: at("25h")}: false,
		{ID: "3", Time: at("20h")}: false, // the first row has only a date

		{ID: "3", Item: "q", Time: at("20h")}:  false,
		{ID: "3", Item: "r", Time: at("20h")}:  true,
		{ID: "3", Item: "r", Time: at("1h5m")}: false,
	} {
		if got := x.End().IsFollowedBy(&a); got != want {
			t.Errorf("%+v: got %t, want %t", a, got, want)
		}
	}
}
