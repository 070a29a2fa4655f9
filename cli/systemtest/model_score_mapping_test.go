package systemtest

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestModelScore_ReadsFileAsTrained(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	run := func(args ...string) outcome { return cohort(t, "", nil, append(args, "--addr", url)...) }
	var text strings.Builder
	text.WriteString("who,what,about,when,points,max_points,is_new,choices\n")
	for k := range 300 {
		fmt.Fprintf(&text, "u%d,q%d,s,%d,%s,1,4\n", k%50, k%7, k+1, []string{"0,0", "0.25,8", "0.75,8"}[k%3])
	}
	data := fmt.Sprintf(`data: {events: %q, filter: [{column: max_points, drop: ["0"]}, {column: who, drop: [u1]}], columns: {student: who,
  item: what, skill: about, time: when, correct: {column: points, threshold: 0.5}, first_try: is_new, options: choices}}`, write(t, "log.csv", text.String()))
	run("job", "run", write(t, "job.yaml", pipelineOf(data, "register: {model: quiz}")), "-q").expect(t, 0, "")

	for _, c := range []struct {
		missing, flags string
		events         int
	}{
		{"nothing", "", 200},
		{"nothing", `--set data.filter=[{"column":"who","drop":["u2"]}]`, 196},
		{"max_points", "", 300},
		{"is_new", "", 200},
		{"choices", "", 200},
	} {
		t.Run(c.missing, func(t *testing.T) {
			log := write(t, "new.csv", strings.Replace(text.String(), c.missing, "other", 1))
			args := []string{"model", "score", "quiz@1", "--events", log, "--to", filepath.Join(t.TempDir(), "scores.csv"), "-o", "json"}
			j := final(t, run(append(args, strings.Fields(c.flags)...)...))
			if got := extractCountsOf(t, j).Events; got != c.events {
				t.Errorf("got %d events, want %d", got, c.events)
			}
			for _, column := range []string{"is_new", "choices"} {
				if got := strings.Contains(j.Spec, column); got != (column != c.missing) {
					t.Errorf("%s is mapped: got %t, want %t", column, got, !got)
				}
			}
		})
	}
}
