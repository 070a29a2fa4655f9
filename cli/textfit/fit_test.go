package textfit_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/cli/terminaltest"
	"cohort/cli/textfit"
	"cohort/dataplane/support/seedtest"
)

func TestFitRows_WrapsTextAndMovesColumnsBelowRows(t *testing.T) {
	t.Parallel()
	jobs := []string{
		"ID | STATUS | NICKNAME | AUC | REASON",
		"retrain-a1b2c3 | pending | calm-otter | - | waits for a worker with free cores",
		"retrain-d4e5f6 | done | bold-heron | 0.7500 | -",
	}
	hash := strings.Repeat("0123456789abcdef", 4)
	for _, c := range []struct {
		name  string
		width int
		rows  []string
		want  string
	}{
		{name: "Fits", width: 81, rows: jobs, want: `
ID              STATUS   NICKNAME    AUC     REASON
retrain-a1b2c3  pending  calm-otter  -       waits for a worker with free cores
retrain-d4e5f6  done     bold-heron  0.7500  -`},
		{name: "Wraps", width: 74, rows: jobs, want: `
ID              STATUS   NICKNAME    AUC     REASON
retrain-a1b2c3  pending  calm-otter  -       waits for a worker with free
                                             cores
retrain-d4e5f6  done     bold-heron  0.7500  -`},
		{name: "MovesLastColumn", width: 60, rows: jobs, want: `
ID              STATUS   NICKNAME    AUC
retrain-a1b2c3  pending  calm-otter  -
    REASON: waits for a worker with free cores
retrain-d4e5f6  done     bold-heron  0.7500`},
		{name: "MovesWidestColumns", width: 31, rows: jobs, want: `
ID              STATUS   AUC
retrain-a1b2c3  pending  -
    NICKNAME: calm-otter
    REASON: waits for a worker
    with free cores
retrain-d4e5f6  done     0.7500
    NICKNAME: bold-heron`},
		{name: "PrefersNarrowColumn", width: 22, rows: []string{"ID | ITEM | CORRECT", "ada | fractions-1 | true"}, want: `
ID   CORRECT
ada  true
    ITEM: fractions-1`},
		{name: "JoinsMovedValues", width: 20, rows: []string{"ID | A | B", "retrain-a1b2c3d4e5 | 1 | 2"}, want: `
ID
retrain-a1b2c3d4e5
    A: 1  B: 2`},
		{name: "NamesEmptyColumn", width: 45, rows: []string{jobs[0], jobs[2]}, want: `
ID              STATUS  NICKNAME    AUC
retrain-d4e5f6  done    bold-heron  0.7500
(empty: REASON)`},
		{name: "MovesLongProse", width: 60, rows: []string{"ID | WHY", hash[:30] + " | " + strings.Repeat("word ", 19) + "end"}, want: `
ID
0123456789abcdef0123456789abcd
    WHY: word word word word word word word word word word
    word word word word word word word word word end`},
		{name: "MakesRoomForLongWord", width: 70, rows: []string{"KEY | VALUE", "dataset | is " + hash, "students | 12"}, want: `
KEY       VALUE
dataset   is
      ` + hash + `
students  12`},
		{name: "ShortensHash", width: 70, rows: []string{"ID | NAME", hash + " | log.csv"}, want: `
ID                NAME
0123456789abcde…  log.csv`},
		{name: "KeepsHashThatFits", width: 73, rows: []string{"ID | NAME", hash + " | log.csv"}, want: `
ID                                                                NAME
` + hash + `  log.csv`},
		{name: "KeepsHashOfUser", width: 70, rows: []string{"ITEM | CORRECT", hash + " | 50 %"}, want: `
ITEM
` + hash + `
    CORRECT: 50 %`},
		{name: "CountsWideCharacters", width: 80, rows: []string{"SKILL | AUC", "分数加法 | 0.7", "  sums | 0.8"}, want: `
SKILL     AUC
分数加法  0.7
  sums    0.8`},
		{name: "AcceptsShortRowsAndLineBreaks", width: 80, rows: []string{"TO | RESULT", "mail | 550\nrefused", "hook"}, want: `
TO    RESULT
mail  550 refused
hook`},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			var rows [][]string
			for _, row := range c.rows {
				rows = append(rows, strings.Split(row, " | "))
			}
			want := strings.Split(c.want, "\n")[1:]
			if d := cmp.Diff(want, textfit.FitRows(rows, c.width)); d != "" {
				t.Errorf("lines (-want +got):\n%s", d)
			}
		})
	}
}

func TestFitRows_LosesNoWordOfRandomTables(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	for range 300 {
		columns := 1 + random.IntN(10)
		rows := make([][]string, 1+random.IntN(4))
		for r := range rows {
			for k := range columns {
				var words []string
				for n := range 1 + random.IntN(2)*random.IntN(12) {
					letter := []string{"a", "ä", "学"}[random.IntN(3)]
					words = append(words, fmt.Sprintf("%d.%d.%d", r, k, n)+strings.Repeat(letter, random.IntN(1+random.IntN(40))))
				}
				rows[r] = append(rows[r], strings.Join(words, " "))
			}
		}
		width := 1 + random.IntN(160)
		screen := strings.Join(textfit.FitRows(rows, width), "\n")
		terminaltest.CheckScreen(t, screen, width, slices.Concat(rows...))
		if t.Failed() {
			return
		}
	}
}

func TestFitsSideBySide_DependsOnTheWidth(t *testing.T) {
	t.Parallel()
	rows := [][]string{{"job", terminaltest.LongID(1), terminaltest.LongID(2), terminaltest.LongID(3)}, {"status", "done", "done", "done"}}
	for width, want := range map[int]bool{0: true, 80: false, 120: true} {
		if got := textfit.FitsSideBySide(rows, width); got != want {
			t.Errorf("width %d: got %t, want %t", width, got, want)
		}
	}
}

func TestDropEmptyColumns_DropsOnlyNamedColumnsWithoutValues(t *testing.T) {
	t.Parallel()
	rows := [][]string{{"ID", "ZONE", "RACK", "NOTE"}, {"a", "-", "-", "-"}, {"b", "", "0", "-"}}

	textfit.DropEmptyColumns(rows, []string{"ZONE", "RACK", "ABSENT"})

	want := [][]string{{"ID", "RACK", "NOTE"}, {"a", "-", "-"}, {"b", "0", "-"}}
	if diff := cmp.Diff(want, rows); diff != "" {
		t.Errorf("rows (-want +got):\n%s", diff)
	}
}
