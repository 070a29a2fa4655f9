package report

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/cli/session"
	"cohort/coordinator/wire"
)

func TestPrintTraining_DescribesWholeTrainingRun(t *testing.T) {
	t.Parallel()
	survivor := []wire.MemberView{{Member: wire.Member{Node: "north"}, Share: 1000}}
	for _, c := range []struct {
		name     string
		training wire.TrainingView
		want     string
	}{
		{
			name: "finished",
			training: wire.TrainingView{
				Members: survivor, Recoveries: 1, WorstMS: 1800, Twice: 1, WaitFraction: 0.314, WaitWorkers: 2,
				Workers: []wire.TrainingWorker{
					{Node: "north", FirstStep: 1, LastStep: 1200, Fraction: 0.75, Left: wire.WorkerFinished},
					{Node: "south", FirstStep: 1, LastStep: 600, Fraction: 0.25, Left: wire.WorkerLost},
				},
			},
			want: `
WORKER  STEPS       WORK  STATUS
north   1 to 1,200  75 %  finished
south   1 to 600    25 %  lost
cost of recovery: a pause of 1.80 s, 1 repeated step
on 2 workers, 31 % of a step went to the allreduce, waiting and the update
`,
		},
		{
			name: "running",
			training: wire.TrainingView{
				WorkersOmitted: 3, Rewound: 40, Limit: 1,
				Workers: []wire.TrainingWorker{
					{Node: "north", FirstStep: 1, LastStep: 9, Fraction: 1, Share: 1000},
					{Node: "south", Left: wire.WorkerReleased, Reason: "preempted by job x"},
				},
			},
			want: `
WORKER  STEPS   WORK   STATUS
north   1 to 9  100 %  training, with 100 % of each step
south   -       -      preempted by job x
not shown: 3 workers that left earlier
resuming from a checkpoint repeated 40 steps
limited to 1 worker: more would mostly wait for each other; see cohort docs distributed-training
`,
		},
		{
			name:     "before feature level 28",
			training: wire.TrainingView{Rounds: 2, Losses: 1, Members: survivor},
			want:     "\nworkers of round 2: north\n1 worker lost\n",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			var out strings.Builder
			p := &session.Session{Out: &session.Sink{W: &out}}
			if err := printTraining(p, &c.training); err != nil {
				t.Fatal(err)
			}
			if d := cmp.Diff(c.want, out.String()); d != "" {
				t.Errorf("output (-want +got):\n%s", d)
			}
		})
	}
}
