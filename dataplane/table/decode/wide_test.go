package decode_test

import (
	"fmt"
	"strings"
	"testing"

	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

// wideExports returns quiz exports that have one row per student.
func wideExports() map[string]struct{ text, student, answers string } {
	return map[string]struct{ text, student, answers string }{
		"Canvas": {
			`name,id,sis_id,section,submitted,attempt,"31: What is 3 · 4?` + "\n" + `Think.",2.0,"32: And 5, 6?",1.0,n correct,score` + "\n" +
				"Ada L,7,x7,b,2026-03-02 08:00:00 UTC,1,12,2.0,9,0.0,1,2.0\nBo M,8,x8,b,2026-03-02 08:01:00 UTC,1,12,2.0,,,1,2.0\n",
			"id", "31+ 32- 31+",
		},
		"Moodle": {
			"Last name,First name,Email address,Status,Started,Grade/3.00,Q. 1 /1.00,Q. 2 /2.00\n" +
				"L,Ada,ada@x.org,Finished,2 March 2026  8:05 AM,1.00,1.00,0.00\nM,Bo,bo@x.org,Finished,2 March 2026  8:06 AM,2.00,-,2.00\n" +
				"Overall average,,,,,1.50,1.00,1.00\n",
			"Email address", "Q. 1+ Q. 2- Q. 2+",
		},
		"Moodle in German": {
			"Nachname;Vorname;E-Mail-Adresse;Bewertung/2,00;F 1 /1,00;F 2 /1,00\nL;Ada;ada@x.org;1,00;1,00;0,00\nGesamtdurchschnitt;;;1,00;1,00;0,00\n",
			"E-Mail-Adresse", "F 1+ F 2-",
		},
		"Moodle's responses": {
			"Username,Question 1,Response 1,Right answer 1,Question 2,Response 2,Right answer 2\nada,2 + 2?,4,4,Red?,no,Yes\nbo,2 + 2?,-,4,Red?,yes,Yes\n",
			"Username", "Question 1+ Question 2- Question 2+",
		},
		"Google Forms": {
			"Timestamp,Username,Score,What is 3 · 4?,What is 3 · 4? [Score],What is 3 · 4? [Feedback]\n2026-03-02 08:00:00,ada@x.org,1 / 1,12,1.00 / 1,\n",
			"Username", "What is 3 · 4?+",
		},
		"points":   {"Student,Q1 answer,Q1 points,Q2 answer,Q2 points\nada,4,1,5,0\nOverall average,,1.00,,0.00\n", "Student", "Q1+ Q2-"},
		"a matrix": {"student\titem 1\titem 2\titem 3\ns1\t1\t0\t\ns2\t0\t1\t1\nMean\t0.5\t1\t1\n", "student", "item 1+ item 2- item 1- item 2+ item 3+"},
	}
}

func TestWide_ReadsQuizExports(t *testing.T) {
	t.Parallel()
	for name, c := range wideExports() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			header, err := decode.Header(t.Context(), tabletest.TextFile("quiz.csv", c.text))
			if err != nil {
				t.Fatal(err)
			}
			guess, ok := detect.GuessWide(header)
			if !ok || guess.Student != c.student {
				t.Fatalf("%v, %+v", ok, guess)
			}
			events, stats, err := tabletest.ReadText(t, c.text, guess)
			if err != nil {
				t.Fatal(err)
			}
			got, students := "", map[string]bool{}
			for _, e := range events {
				got += " " + e.Item + map[bool]string{true: "+", false: "-"}[e.Correct]
				students[e.Student] = true
			}
			if got != " "+c.answers || len(students) > 2 {
				t.Errorf("%s of %d students, want %s; %s", got, len(students), c.answers, tabletest.DescribeDrops(stats))
			}
		})
	}
}

func TestWide_SkipsRepeatedHeader(t *testing.T) {
	t.Parallel()
	header, rows := `id,"1: Why?",1.0,"2: How?",1.0`+"\n", "a1,x,1.0,y,0.0\n"
	wide := settings.WideColumns()
	wide.Student = "id"
	events, stats, err := tabletest.ReadText(t, header+rows+header+strings.Replace(rows, "a1", "a2", 1), wide)
	if err != nil || len(events) != 4 || tabletest.DescribeDrops(stats) != "1 repeats the header at log.csv, row 3;" {
		t.Errorf("%+v, %s, %v", events, tabletest.DescribeDrops(stats), err)
	}
}

// A table with one row per student is never read as a table with one row per answer.
func TestWide_WrongMappingGivesErrorWithAdvice(t *testing.T) {
	t.Parallel()
	text := wideExports()["a matrix"].text
	for _, c := range []settings.Columns{
		{Student: "student", Skill: "item 1", Correct: settings.Correct{Column: "item 2"}, Time: "item 3"},
		settings.DefaultColumns(),
	} {
		if _, _, err := tabletest.ReadText(t, text, c); err == nil || !strings.Contains(err.Error(), "data.layout: wide") {
			t.Errorf("%v", err)
		}
	}
	if _, ok := detect.GuessWide([]string{"user", "problem", "q1", "q2", "correct"}); ok {
		t.Error("a log of answers is taken for a table with a row for each student")
	}
	wide := settings.WideColumns()
	wide.Student = "who"
	free := "who,sets,maps,class\na,1,0,7b\nb,1,2,7b\n"
	if _, _, err := tabletest.ReadText(t, free, wide); err == nil || !strings.Contains(err.Error(), "A + B") {
		t.Errorf("%v", err)
	}
	wide.Correct.Column = "sets + maps"
	if _, _, err := tabletest.ReadText(t, free, wide); err == nil || !strings.Contains(err.Error(), fmt.Sprintf("row 3, question %q", "maps")) {
		t.Errorf("%v", err)
	}
}

func TestWide_CanUseRowNumberAsStudentID(t *testing.T) {
	t.Parallel()
	c := settings.WideColumns()
	c.Student = schema.ColumnRow
	for rules, want := range map[schema.Rules]string{schema.CheckedRules: "1@1 1@2 2@4 3@5 3@6", schema.ExportRules: "1@1 2@2 4@4 5@5 6@6"} {
		f := tabletest.TextFile("matrix.csv", "Q1,Q2\n1,0\n,1\n0,0\n")
		f.Rules = rules
		var got []string
		err := f.Scan(t.Context(), table.NewMapper(c, nil, table.Bounds{}).Columns(), func(_ int64, v *schema.Values) error {
			got = append(got, v[schema.FieldStudent]+"@"+v[schema.FieldTime])
			return nil
		})
		if strings.Join(got, " ") != want || err != nil {
			t.Errorf("rules %d: got %q, %v; want %s", rules, got, err, want)
		}
	}
}
