package systemtest

import (
	"strings"
	"testing"
)

func TestJobFile_CommandsRejectAnEventLog(t *testing.T) {
	t.Parallel()
	const want = "not a job file"
	const row = "ann,sums,1,7\n"
	small := write(t, "small.csv", "user,skill,correct,time\n"+row)
	large := write(t, "large.csv", strings.Repeat(row, 100_000))
	for command, code := range map[string]int{"job run": 1, "job validate": 1, "job plan": 255, "bench cluster": 1, "apply": 1} {
		for _, log := range []string{small, large} {
			args := append(strings.Fields(command), log)
			cohort(t, "", unreachable, args...).expect(t, code, want)
		}
	}
	cohort(t, strings.Repeat(row, 100_000), unreachable, "job", "run", "-").expect(t, 1, "standard input: "+want)
	cohort(t, "", unreachable, "job", "run", t.TempDir()).expect(t, 1, want)
}
