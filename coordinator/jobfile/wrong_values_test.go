package jobfile_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
)

const verdictJobHead = "name: judge\nkind: import\n"

func verdictJob(keys string) string {
	return verdictJobHead + "data: {events: a.csv, columns: {student: who, correct: {column: verdict, " + keys + "}}}"
}

func parseVerdictJob(t *testing.T, text string, set ...string) jobfile.Spec {
	t.Helper()
	spec, err := jobfile.ParseSpec("job.yaml", []byte(text), set...)
	if err != nil {
		t.Fatal(err)
	}
	return spec
}

func TestWrongValues_SurviveWriting(t *testing.T) {
	t.Parallel()
	spec := parseVerdictJob(t, verdictJob(`right: Accepted, wrong: [Wrong Answer, "Late, again", "null", 2]`))
	text, err := spec.Text()
	if err != nil {
		t.Fatal(err)
	}
	section, err := spec.Data.Section()
	if err != nil {
		t.Fatal(err)
	}
	want := jobfile.Correct{Column: "verdict", Right: "Accepted", Wrong: "Wrong Answer", AlsoWrong: []string{"Late, again", "null", "2"}}
	for _, written := range []string{text, verdictJobHead + section} {
		got := parseVerdictJob(t, written).Data.Columns.Correct
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("mapping (-want +got):\n%s\nof:\n%s", diff, written)
		}
	}
	if got := jobfile.ReadOrigin(text).Columns.Student; got != "who" {
		t.Errorf("student column of the origin = %q, want who", got)
	}
}

func TestWrongValues_OneValueIsNoList(t *testing.T) {
	t.Parallel()
	want := parseVerdictJob(t, verdictJob("right: AC, wrong: WA"))
	listed := parseVerdictJob(t, verdictJob("right: AC, wrong: [WA]"))
	overridden := parseVerdictJob(t, verdictJob("right: AC, wrong: [RE, CE]"), "data.columns.correct.wrong=WA")
	for _, got := range []jobfile.Spec{listed, overridden} {
		if diff := cmp.Diff(want.Data, got.Data); diff != "" {
			t.Errorf("data section (-want +got):\n%s", diff)
		}
	}
}

func TestWrongValues_AreOneSetting(t *testing.T) {
	t.Parallel()
	all, err := parseVerdictJob(t, verdictJob("right: AC, wrong: [WA, RE]")).Settings()
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]any{"WA", "RE"}, all["data.columns.correct.wrong"]); diff != "" {
		t.Errorf("values (-want +got):\n%s", diff)
	}
	if got := all["data.columns.correct.also_wrong"]; got != nil {
		t.Errorf("also_wrong = %v, want no such key", got)
	}
}

func TestWrongValues_RejectContradictions(t *testing.T) {
	t.Parallel()
	for keys, want := range map[string]string{
		`right: AC, wrong: [WA, AC]`:             `uses "AC" for both`,
		`right: AC, wrong: [WA, RE], drop: [RE]`: `lists "RE" under "drop"`,
		`right: AC, wrong: [WA, ""]`:             "no empty value",
		`right: AC, wrong: [WA, null]`:           "no empty value",
		`equals: key, wrong: []`:                 "at least one value",
		`right: AC, wrong: [WA, [RE]]`:           "wrong[1]: expected text",
		`wrong: [WA, RE]`:                        "needs both",
		`right: AC`:                              "needs both",
		`right: AC, wrong: WA, also_wrong: [RE]`: "unknown key",
	} {
		_, err := jobfile.ParseSpec("job.yaml", []byte(verdictJob(keys)))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error = %v, want it to contain %q", keys, err, want)
		}
	}
}
