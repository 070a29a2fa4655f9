package decode_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/tabletest"
)

// readDetected reads text with the columns guessed from its header, as `data import` does.
func readDetected(t *testing.T, text string) ([]dataplane.Event, error) {
	t.Helper()
	header, err := decode.Header(t.Context(), tabletest.TextFile("log.csv", text))
	if err != nil {
		return nil, err
	}
	events, _, err := tabletest.ReadText(t, text, detect.GuessColumns(header))
	return events, err
}

func TestStudentBlocks_ReadsAllLayoutVariants(t *testing.T) {
	t.Parallel()
	const skills, items = "a:/5+ a:/6- a:/5+ b:/6-", "a:21/5+ a:22/6- a:23/5+ b:22/6-"
	for name, c := range map[string]struct{ text, want string }{
		"count":              {"3\n5,6,5\n1,0,1\n1\n6\n0\n", skills},
		"trailing commas":    {"3,,,\r\n5,6,5,\r\n1,0,1,\r\n\r\n1,,,\r\n6,,,\r\n0,,,", skills},
		"tabs":               {"3\n5\t6\t5\n1\t0\t1\n1\n6\n0\n", skills},
		"Python lists":       {"3\n[5, 6, 5]\n[1, 0, 1]\n1\n[6]\n[0]\n", skills},
		"padding":            {"3\n5,6,5\n1,0,1\n3\n6,-1,-1\n0,-1,-1\n", skills},
		"no answers":         {"3\n5,6,5\n1,0,1\n0\n\n\n1\n6\n0\n", skills},
		"id":                 {"70\n5,6,5\n1,0,1\n71\n6\n0\n", skills},
		"four lines":         {"3\n21,22,23\n5,6,5\n1,0,1\n1\n22\n6\n0\n", items},
		"id and count":       {"u1,3\n21,22,23\n5,6,5\n1,0,1\nu2,1\n22\n6\n0\n", items},
		"index and id":       {"8,700\n21,22,23\n5,6,5\n1,0,1\n4,701\n22\n6\n0\n", items},
		"skills like scores": {"3\n7,8,9\n1,0,1\n0,0,1\n", "a:7/1- a:8/0- a:9/1+"},
		"identical students": {"1\n5\n1\n1\n5\n1\n", "a:/5+ b:/5+"},
		"pyKT":               {"u1,2\n21,22\n5_6,7\n1,0\n1700000000000,1700000009000\nNA\n", "a:21/5+ a:21/6+ a:22/7-"},
		"pyKT without times": {"u1,3\nNA\n5,6,5\n1,0,1\nNA\nNA\nu2,1\nNA\n6\n0\nNA\nNA\n", skills},
		"table with a title": {"2024\nuser,skill,correct,time\n1,1,1,1\n", "a:/1+"},
	} {
		if events, err := readDetected(t, c.text); err != nil || tabletest.DescribeAnswers(events) != c.want {
			t.Errorf("%s: got %s, %v; want %s", name, tabletest.DescribeAnswers(events), err, c.want)
		}
	}
}

func TestStudentBlocks_IdentifiesStudents(t *testing.T) {
	t.Parallel()
	firstStudent := func(text string) string {
		events, _, err := tabletest.ReadText(t, text, settings.DefaultColumns())
		if err != nil {
			t.Fatal(err)
		}
		return events[0].Student
	}
	const train, test = "2\n5,6\n1,0\n1\n7\n1\n", "2\n5,6\n1,0\n1\n8\n1\n"
	if firstStudent(train) == firstStudent(test) {
		t.Error("the first students of two files have the same ID")
	}
	if firstStudent(train) != firstStudent(strings.ReplaceAll(train, "\n", ",\r\n")) {
		t.Error("line endings change the ID")
	}
	for _, head := range []string{"700,3", "3,700", "9,700"} {
		if got, want := firstStudent(head+"\n5,6,7\n1,0,1\n"), mask.New([]byte("key")).Mask("700"); got != want {
			t.Errorf("%s: got student %s, want %s", head, got, want)
		}
	}
}

func TestStudentBlocks_ErrorNamesLine(t *testing.T) {
	t.Parallel()
	const good = "3\n5,6,5\n1,0,1\n"
	for text, want := range map[string]string{
		"4\n5,6,5\n1,0,1\n":                "line 2 ",
		"3\n5,6\n1,0,1\n" + good:           "line 2 ",
		good + "\n3\n5,6,5\n1,0\n":         "line 7 ",
		good + "3\n5,6,5\n":                "line 4:",
		good + good + "5,6,5\n1,0,1\n3\n":  "line 7 ",
		"8,70\n5,6\n1,0\n9,71\n5,6,7\n1,0": "line 5 ",
	} {
		if _, err := readDetected(t, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error about %q", text, err, want)
		}
	}
}

// Valid files yield all their answers. Corrupt files yield answers or an input error, and never a panic.
func TestStudentBlocks_RandomFilesGiveAnswersOrInputError(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	for range 150 {
		text, want := randomBlocks(random)
		if events, _, err := tabletest.ReadText(t, text, settings.DefaultColumns()); err != nil || len(events) != want {
			t.Fatalf("%q: got %d events, %v; want %d", text, len(events), err, want)
		}
		corrupt := []byte(text)
		for range 1 + random.IntN(3) {
			const noise = "\n\n,,019-x\" "
			corrupt[random.IntN(len(corrupt))] = noise[random.IntN(len(noise))]
		}
		corrupt = corrupt[:len(corrupt)-random.IntN(4)]
		_, _, err := tabletest.ReadText(t, string(corrupt), settings.DefaultColumns())
		if _, ok := errors.AsType[*dataplane.InputError](err); err != nil && !ok {
			t.Fatalf("%q: got %v, want an input error", corrupt, err)
		}
	}
}

// randomBlocks returns a valid file and its number of answers.
func randomBlocks(random *rand.Rand) (text string, answers int) {
	end := []string{"\n", "\r\n", ",\n", "\n\n"}[random.IntN(4)]
	lists, withID := 2+random.IntN(2), random.IntN(2) == 0
	var b strings.Builder
	for student := range 1 + random.IntN(5) {
		n := 1 + random.IntN(6)
		if answers += n; withID {
			fmt.Fprintf(&b, "%d,", 100+student)
		}
		fmt.Fprint(&b, n, end)
		for list := range lists {
			values := make([]string, n)
			for k := range values {
				if values[k] = fmt.Sprint(2 + random.IntN(9)); list == lists-1 {
					values[k] = fmt.Sprint(random.IntN(2))
				}
			}
			b.WriteString(strings.Join(values, ",") + end)
		}
	}
	return b.String(), answers
}
