package postgres_test

import (
	"testing"

	"cohort/dataplane/settings"
	"cohort/dataplane/source"
	"cohort/dataplane/source/postgres"
)

// changingRows returns the script for a fake server whose view has two rows and no xmin.
func changingRows() pgScript {
	return append(pgScript{
		{"to_regclass", pgReply{rows: [][]any{{"16384", "0", "public.attempts", "v"}}}},
		{"has_column_privilege", pgReply{rows: [][]any{{"q.id"}, {"q.student"}}}},
		{"coalesce(sum(hashtextextended", pgReply{rows: [][]any{{"2", "-5"}}}},
		{"ORDER BY 1, 6", pgReply{rows: [][]any{
			{"5", "u", "s", "1", int64(7), int64(-12)}, {"5", "u", "t", "0", int64(8), int64(7)},
		}}},
	}, threeRows()...)
}

func openInFull(t *testing.T, script func() pgScript) *postgres.Source {
	t.Helper()
	src, err := postgres.Open(t.Context(), settings.Postgres{
		URL: pretendPostgres(t, "15.1", script), Table: "attempts", Mode: settings.PostgresFull,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = src.Close() }) // never fails
	return src
}

func TestFullMode_ReadsThePlannedContent(t *testing.T) {
	src := openInFull(t, changingRows)
	plan, more, err := src.Plan(t.Context(), nil)
	const want = `{"version":1001,"source":"public.attempts","rows":2,"sum":"18446744073709551611"}`
	if err != nil || !more || string(plan) != want {
		t.Fatalf("%v, %v\n%s\n%s", more, err, plan, want)
	}
	if events, _, err := readPretended(t.Context(), src, plan); err != nil || len(events) != 2 {
		t.Errorf("%+v, %v", events, err)
	}
	if again, more, err := src.Plan(t.Context(), plan); err != nil || more || string(again) != want {
		t.Errorf("with the same content: %s, %v, %v", again, more, err)
	}
	changed := changingRows().with("ORDER BY 1, 6", pgReply{rows: [][]any{{"5", "u", "s", "1", int64(7), int64(-5)}}})
	_, _, err = readPretended(t.Context(), openInFull(t, changed), plan)
	pretendedFault(t, err, true, "public.attempts: its content has changed since the extraction was planned (2 rows then, 1 now)")
	ofALog, _, err := openPretended(t, "15.1", threeRows).Plan(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, more, err := src.Plan(t.Context(), ofALog); err != nil || !more {
		t.Errorf("after a plan of the other mode: %v, %v", more, err)
	}
	for _, test := range []struct {
		src  *postgres.Source
		plan string
	}{{src, string(ofALog)}, {openPretended(t, "15.1", threeRows), want}} {
		_, _, err := readPretended(t.Context(), test.src, []byte(test.plan))
		pretendedFault(t, err, true, "the plan ")
	}
}

func TestReplaces_IsTrueOnlyInFullMode(t *testing.T) {
	if !source.Replaces(openInFull(t, changingRows)) || source.Replaces(openPretended(t, "15.1", threeRows)) {
		t.Error("only mode full replaces the dataset before")
	}
}
