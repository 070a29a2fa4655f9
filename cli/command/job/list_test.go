package job

import (
	"strings"
	"testing"

	"cohort/cli/session"
	"cohort/coordinator/wire"
)

func TestPrintJobs_ShowsSchedulingOfUnfinishedJobs(t *testing.T) {
	t.Parallel()
	const before = "ID NAME STATUS EPOCH VALID AUC SUBMITTED OWNER "
	for name, c := range map[string]struct {
		job  wire.JobView
		want string // after the columns in before, with single spaces
	}{
		"finished": {
			job:  wire.JobView{Job: wire.Job{Status: wire.Done, Priority: 3, Pool: "lab"}},
			want: "NICKNAME REASON done - - - - -",
		},
		"waiting": {
			job:  wire.JobView{Job: wire.Job{Status: wire.Pending}},
			want: "CORES NICKNAME REASON pending - - - - 0 -",
		},
		"running in a pool": {
			job:  wire.JobView{Job: wire.Job{Status: wire.Running, Priority: -5, Pool: "lab"}, Cores: 4, GPUs: 1.25},
			want: "PRIORITY POOL CORES GPUS NICKNAME REASON running - - - - -5 lab 4 1.25 -",
		},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			p := program{Session: &session.Session{Out: &session.Sink{W: &out}}}
			if err := p.printJobs([]wire.JobView{c.job}); err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(strings.Fields(out.String()), " "); got != before+c.want {
				t.Errorf("table = %q, want %q", got, before+c.want)
			}
		})
	}
}
