package systemtest

import (
	"strings"
	"testing"
)

func TestDataImport_ChoosesASkillModelWithSeveralSkills(t *testing.T) {
	t.Parallel()
	log := write(t, "tx.csv", "Row,Anon Student Id,Time,Problem Name,Problem View,Step Name,Attempt At Step,Outcome,KC (Single-KC),KC (Unique-step),KC (Unit),KC (Fine2)\n"+
		"1,ann,2026-05-04 10:00:00,p,1,a,1,CORRECT,all,KC1,sums,add\n2,ann,2026-05-04 10:01:00,p,1,b,1,INCORRECT,all,KC2,sums,carry\n")
	for _, c := range []struct {
		flags []string
		want  string
	}{
		{nil, "KC (Fine2)"},
		{[]string{"--preset", "datashop"}, "KC (Fine2)"},
		{[]string{"--skill", "KC (Unit)"}, "KC (Unit)"},
		{[]string{"--set", "data.columns.skill=KC (Unit)"}, "KC (Unit)"},
	} {
		o := cohort(t, "", unreachable, append([]string{"data", "import", "--preview", log}, c.flags...)...)
		if !strings.Contains(o.out, "skill: "+c.want) || strings.Contains(o.err, "KC (Unique-step)") != (c.want == "KC (Fine2)") {
			t.Errorf("%q: got %+v, want the skill %s, and the other models unless it was given", c.flags, o, c.want)
		}
	}
}

func TestDataImport_WarnsOfResultsThatMayNotBeAnswers(t *testing.T) {
	t.Parallel()
	const statement = `{"actor":{"mbox":"ann"},"object":{"id":"q"},"timestamp":"2026-05-04T10:00:00Z",`
	const answered = statement + `"verb":{"id":"answered"},"result":{"success":true}}` + "\n"
	for other, want := range map[string]bool{`"verb":{"id":"passed"},"result":{"success":true}}`: true, `"verb":{"id":"launched"}}`: false} {
		o := cohort(t, "", unreachable, "data", "import", "--preview", write(t, "log.jsonl", answered+statement+other))
		if o.code != 0 || strings.Contains(o.err, "verb.id") != want || !strings.Contains(o.err, "--skill") {
			t.Errorf("%s: got %+v, want a note on the skill, and a warning: %t", other, o, want)
		}
	}
}

func TestDataImport_NamesAllUndetectedColumns(t *testing.T) {
	t.Parallel()
	cohort(t, "", unreachable, "data", "import", write(t, "log.csv", "student,a,b,time\n")).expect(t, 1, "--skill COLUMN --correct COLUMN")
	matrix := write(t, "matrix.csv", "Q1,Q2\n1,0\n0,1\n")
	cohort(t, "", unreachable, "data", "import", matrix).expect(t, 1, "--student '$row'")
	if o := cohort(t, "", unreachable, "data", "import", "--preview", "--student", "$row", matrix); !strings.Contains(o.out, "of 2 students") {
		t.Errorf("got %+v, want 2 students", o)
	}
}

func TestDataImport_TakesColumnsFromSetAsFromFlags(t *testing.T) {
	t.Parallel()
	log := write(t, "log.csv", "student,a,b,2024\nann,add,1,1\nann,add,0,2\n")
	preview := func(flags ...string) string {
		o := cohort(t, "", unreachable, append([]string{"data", "import", "--preview", log}, flags...)...)
		return o.out + o.err
	}
	want := preview("--skill", "a", "--correct", "b", "--time", "2024")
	if !strings.Contains(want, "2 answers") {
		t.Fatalf("got %q, want a preview of 2 answers", want)
	}
	for _, flags := range [][]string{
		{"--set", "data.columns.skill=a", "--set", "data.columns.correct=b", "--set", `data.columns.time="2024"`},
		{"--skill", "b", "--set", "data.columns.skill=a", "--set", "data.columns.correct.column=b", "--time", "2024"},
	} {
		if got := preview(flags...); got != want {
			t.Errorf("%q: got %q, want %q", flags, got, want)
		}
	}
}

func TestDataImport_KeepsARecognisedFormatBesideSet(t *testing.T) {
	t.Parallel()
	lists := write(t, "lists.csv", "user_id,questions,responses,timestamps\nann,\"1,2,1\",\"1,0,1\",\"5,6,7\"\n")
	tags := write(t, "tags.csv", "questions,tags\n1,add\n2,sub\n")
	for _, tc := range []struct {
		log, want string
		sets      []string
	}{
		{
			log: "testdata/presets/kddcup2010/algebra_2005_2006_train.txt", want: "item: Problem Name + Step Name",
			sets: []string{"data.columns.correct=Correct First Attempt", "data.columns.time=First Transaction Time"},
		},
		{
			log: lists, want: "layout: sequences",
			sets: []string{
				"data.columns.correct=responses", "data.columns.time=timestamps", "data.columns.skill=tags",
				"data.lookup={file: " + tags + ", on: questions, take: [tags]}",
			},
		},
	} {
		args := []string{"data", "import", "--preview", tc.log}
		for _, set := range tc.sets {
			args = append(args, "--set", set)
		}
		o := cohort(t, "", unreachable, args...)
		if !strings.Contains(o.out, tc.want) {
			t.Errorf("%s: got %q, want %q in the mapping", tc.log, o.out+o.err, tc.want)
		}
	}
}

func TestDataImport_WarnsOfSpellingsOfAStudent(t *testing.T) {
	t.Parallel()
	o := cohort(t, "", unreachable, "data", "import", "--preview", write(t, "log.csv", "student,skill,correct,time\nann,a,1,1\nann.,a,0,2\nａｎｎ,a,1,3\n"))
	if !strings.Contains(o.out+o.err, "2 student IDs") {
		t.Errorf("got %+v, want a warning about 2 student IDs", o)
	}
}
