package systemtest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// unitsLog returns the log of a class that has worked through some units. prefix starts each skill ID.
func unitsLog(units int, prefix string) string {
	random := rand.New(rand.NewPCG(3, 4))
	var log strings.Builder
	log.WriteString("user_id,problem_id,skill_id,correct,order_id\n")
	for k := range units * 8 {
		for student := range 60 {
			correct := random.Float64() < 0.8-0.1*float64(k/8)
			fmt.Fprintf(&log, "s%d,q%d,%s%d,%t,%d\n", student, k, prefix, k/8, correct, k+1)
		}
	}
	return log.String()
}

func TestJobRetry_AcceptsDriftAsTheBaseline(t *testing.T) {
	long(t)
	t.Parallel()
	url := startCluster(t, 1).URL()
	run := func(units int, prefix string, code int) string {
		t.Helper()
		data := fmt.Sprintf("data: {events: %q}", write(t, "log.csv", unitsLog(units, prefix)))
		o := cohort(t, "", nil, "job", "run", write(t, "job.yaml", pipelineOf(data)), "-o", "json", "--addr", url)
		j := final(t, o)
		advice := ""
		if code != 0 {
			advice = "cohort job retry " + j.ID + " --accept-drift"
		}
		o.expect(t, code, advice)
		return j.ID
	}
	accept := func(job string, code int, text string) {
		t.Helper()
		cohort(t, "", nil, "job", "retry", job, "--accept-drift", "--addr", url).expect(t, code, text)
	}
	accept(run(1, "unit", 0), 5, "no drift to accept")
	replaced := run(2, "kc", 3)
	run(2, "unit", 0)
	accept(replaced, 5, "outdated")

	run(3, "kc", 3)
	accept(run(4, "kc", 3), 0, "")
	run(4, "kc", 0)
	run(5, "kc", 0)
	run(5, "unit", 3)
}
