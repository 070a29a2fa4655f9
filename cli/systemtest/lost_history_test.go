package systemtest

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestDeployStart_WarnsOfShorterHistories(t *testing.T) {
	t.Parallel()
	env := []string{"COHORT_ADDR=" + startCluster(t, 2).URL()}
	var log strings.Builder
	log.WriteString("user_id,problem_id,skill_id,correct,at\n")
	for student := range 30 {
		for day := 10; day < 30; day++ {
			fmt.Fprintf(&log, "s%d,q%d,add,%t,2020-03-%dT09:00:00Z\n", student, day, (student+day)%3 > 0, day)
		}
	}
	job := fmt.Sprintf(`name: sums
kind: pipeline
source: {kind: lake, lake: {url: %q}}
data: {columns: {time: at}}
model: {kind: rekt}
train: {workers: 1, epochs: 1}
register: {model: sums}
gates: {auc: 0, accuracy: 0, improvement: 0}
`, filepath.Dir(write(t, "log.csv", log.String())))

	for _, c := range []struct {
		command string
		warns   bool
	}{
		{"job run -", false},
		{"deploy start --replicas 1 sums@1", false},
		{"job run --set source.from=2020-03-14 -", true},
		{"deploy start sums@2", true},
		{"deploy start sums@2", false},
	} {
		o := cohort(t, job, env, strings.Fields(c.command)...)
		text := strings.Join(strings.Fields(o.out+o.err), " ")
		if o.code != 0 || strings.Contains(text, "replaces (answers: 120, students: 30)") != c.warns {
			t.Fatalf("%s: got %+v, want a warning: %t", c.command, o, c.warns)
		}
	}
}
