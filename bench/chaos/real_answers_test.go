package chaos

import (
	"compress/gzip"
	"encoding/csv"
	"hash/fnv"
	"os"
	"slices"
	"strconv"
	"testing"

	"cohort/dataplane/table/logtest"
)

// realAnswer is an answer in ASSISTments 2009. Rows with the same order_id form one answer with several skills.
type realAnswer struct {
	order         int64
	student, item string
	skills        []string
	right         bool
}

// isHidden reports whether the answer's item is withheld from training. A hash selects a fifth of the items.
func (a *realAnswer) isHidden() bool {
	h := fnv.New32a()
	_, _ = h.Write([]byte(a.item)) // it never fails
	return h.Sum32()%5 == 0
}

// readRealLog returns the rows of a real log, beginning with the header.
func readRealLog(t testing.TB, name string) [][]string {
	t.Helper()
	f, err := os.Open(logtest.RealLog(t, name))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close() //nolint:errcheck // read only
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(z).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	return rows
}

// readAssist2009 returns each student's answers in chronological order.
func readAssist2009(t *testing.T) map[string][]*realAnswer {
	t.Helper()
	rows := readRealLog(t, "assist2009_events.csv.gz")
	all, known := map[string][]*realAnswer{}, map[string]*realAnswer{}
	for _, r := range rows[1:] {
		if a := known[r[0]]; a != nil {
			a.skills = append(a.skills, r[3])
			continue
		}
		order, err := strconv.ParseInt(r[0], 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		a := &realAnswer{order, r[1], r[2], []string{r[3]}, r[5] == "1"}
		known[r[0]], all[a.student] = a, append(all[a.student], a)
	}
	for _, answers := range all {
		slices.SortFunc(answers, func(a, b *realAnswer) int { return int(a.order - b.order) })
	}
	return all
}
