package idtable_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"cohort/dataplane/support/seedtest"
)

// columnKinds has a generator of cells for each kind of column that a school's table may have.
var columnKinds = []func(r *rand.Rand) string{
	func(r *rand.Rand) string { return pick(r, "8a", "8b", "9a", "10c") },
	func(r *rand.Rand) string { return pick(r, "Oak", "Elm", "Silver Birch") },
	func(r *rand.Rand) string { return fmt.Sprintf("2026-%02d-%02d", 1+r.IntN(12), 1+r.IntN(28)) },
	func(r *rand.Rand) string { return fmt.Sprintf("%s@school.example", randomName(r)) },
	func(r *rand.Rand) string { return strconv.Itoa(5 + r.IntN(8)) },
	randomName,
	func(r *rand.Rand) string {
		return randomName(r) + rarely(r, " van der") + rarely(r, " Maria") + " " + randomName(r)
	},
	func(r *rand.Rand) string { return rarely(r, pick(r, "moved", "moved abroad", "left on 3 May")) },
}

func pick(r *rand.Rand, texts ...string) string { return texts[r.IntN(len(texts))] }

func rarely(r *rand.Rand, text string) string {
	if r.IntN(12) > 0 {
		return ""
	}
	return text
}

func randomName(r *rand.Rand) string {
	return pick(r, "A", "Be", "Ka", "Li", "Mo", "Su") + pick(r, "da", "len", "mir", "na", "ssandra") + pick(r, "", "h", "s")
}

// randomTable returns a header and 2 to 40 students of a school that numbers its students from 1. The ID is the last column.
func randomTable(r *rand.Rand) (lines []string) {
	students := 2 + r.IntN(39)
	school := students * []int{1, 2, 5, 30}[r.IntN(4)]
	ids := r.Perm(school)[:students]
	if r.IntN(2) == 0 {
		slices.Sort(ids)
	}
	kinds := r.Perm(len(columnKinds))[:1+r.IntN(4)]
	hasMissingValues := r.IntN(4) == 0
	lines = append(lines, strings.Repeat("Column,", len(kinds))+"ID")
	for _, id := range ids {
		line := ""
		for _, kind := range kinds {
			if !hasMissingValues || r.IntN(20) > 0 {
				line += columnKinds[kind](r)
			}
			line += ","
		}
		lines = append(lines, line+strconv.Itoa(id+1))
	}
	return lines
}

func TestCheck_RefusesFewRandomCleanTables(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(seedtest.Fixed(t), 0))
	refused := 0
	for range 1000 {
		if check(strings.Join(randomTable(r), "/")) != nil {
			refused++
		}
	}
	t.Logf("refused %d of 1,000 clean tables", refused)
	if refused > 10 {
		t.Errorf("refused %d of 1,000 clean tables, want at most 10", refused)
	}
}

func TestCheck_RefusesMostRandomTablesWithATotal(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(seedtest.Fixed(t), 0))
	refused := 0
	for range 1000 {
		lines := randomTable(r)
		label := pick(r, "Anzahl", "Number of leavers", "Nombre d'élèves", "合計", "")
		total := label + strings.Repeat(",", strings.Count(lines[0], ",")) + strconv.Itoa(len(lines)-1)
		if check(strings.Join(append(lines, total), "/")) != nil {
			refused++
		}
	}
	t.Logf("refused %d of 1,000 tables with a total", refused)
	if refused < 900 {
		t.Errorf("refused %d of 1,000 tables with a total, want at least 900", refused)
	}
}
