package cli

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestFitRows_ShrinksTableToTerminalWidth(t *testing.T) {
	t.Parallel()
	rows := [][]string{
		strings.Split("ID | NAME | STATUS | EPOCH | VALID AUC | SUBMITTED | REASON", " | "),
		{"retrain-a1b2c3", "retrain", "running", "3/9", "0.7500", "5m07s ago", "waits for a worker with free cores"},
	}
	for width, want := range map[int]string{
		0:   "ID,NAME,STATUS,EPOCH,VALID AUC,SUBMITTED,REASON;retrain-a1b2c3,retrain,running,3/9,0.7500,5m07s ago,waits for a worker with free cores",
		200: "ID,NAME,STATUS,EPOCH,VALID AUC,SUBMITTED,REASON;retrain-a1b2c3,retrain,running,3/9,0.7500,5m07s ago,waits for a worker with free cores",
		80:  "ID,NAME,STATUS,EPOCH,VALID AUC,SUBMITTED,REASON;retrain-a1b2c3,retrain,running,3/9,0.7500,5m07s ago,waits for a work…",
		60:  "ID,NAME,STATUS,EPOCH,REASON;retrain-a1b2c3,retrain,running,3/9,waits for a worker…",
		20:  "ID,REASON;retrain-a1b2c3,waits for a…",
	} {
		var lines []string
		for _, row := range fitRows(rows, width) {
			lines = append(lines, strings.Join(row, ","))
		}
		if d := cmp.Diff(want, strings.Join(lines, ";")); d != "" {
			t.Errorf("%d columns: %s", width, d)
		}
	}
}

func TestFitRows_KeepsPrefixOfLongHashes(t *testing.T) {
	t.Parallel()
	rows := [][]string{{"ID", "NAME"}, {strings.Repeat("0123456789abcdef", 4), "log.csv"}}
	if got := fitRows(rows, 60)[1]; got[0] != "0123456789abcde…" || got[1] != "log.csv" {
		t.Errorf("got %q", got)
	}
	if d := cmp.Diff(rows, fitRows(rows, 80)); d != "" {
		t.Error(d)
	}
}

func TestWrapLastColumn_BreaksBetweenWords(t *testing.T) {
	t.Parallel()
	rows := [][]string{{"--a", "say why the job is to end, for the record"}, {"--bcd", "short"}}
	want := [][]string{{"--a", "say why the job is to"}, {"", "end, for the record"}, {"--bcd", "short"}}
	if d := cmp.Diff(want, wrapLastColumn(rows, 30)); d != "" {
		t.Error(d)
	}
}

// fitRows can shrink any table to any width that has room for the first column and one more column of minimum width.
func TestFitRows_FitsRandomTables(t *testing.T) {
	t.Parallel()
	const seed = 21
	random := rand.New(rand.NewPCG(seed, 0))
	for range 2000 {
		columns := 2 + random.IntN(8)
		rows := make([][]string, 1+random.IntN(5))
		for r := range rows {
			for range columns {
				rows[r] = append(rows[r], strings.Repeat("ä", random.IntN(40)))
			}
		}
		width := columnWidths(rows)[0] + columnGap + minColumnWidth + random.IntN(100)
		fitted := fitRows(rows, width)
		widths := columnWidths(fitted)
		all := make([]int, len(widths))
		for k := range all {
			all[k] = k
		}
		if got := tableWidth(widths, all); got > width || len(fitted) != len(rows) || fitted[0][0] != rows[0][0] {
			t.Fatalf("seed %d: %d wide, want at most %d: %q", seed, got, width, rows)
		}
	}
}

func TestHelp_WrapsProseBetweenWords(t *testing.T) {
	t.Parallel()
	const text = "\nWhat a person\nreads in a terminal.\n\nFor zsh:  a column that is wide\n\n  cohort job run train.yaml\n\nshort\nlines\n"
	for width, want := range map[int]string{
		0: text, 40: text,
		16: "\nWhat a person\nreads in a\nterminal.\n\nFor zsh:  a column that is wide\n\n  cohort job run train.yaml\n\nshort\nlines\n",
		4:  "\nWhat\na\nperson\nreads\nin a\nterminal.\n\nFor zsh:  a column that is wide\n\n  cohort job run train.yaml\n\nshort\nlines\n",
	} {
		if d := cmp.Diff(want, wrapText(text, width)); d != "" {
			t.Errorf("%d columns: %s", width, d)
		}
	}
}
