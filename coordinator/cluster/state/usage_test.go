package state_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// finishTeam completes the only stage of job "j" with a result from worker "a". Worker "b" has the other task.
func finishTeam(t *testing.T, level int, more ...wire.Stage) (l *log, token uint64) {
	t.Helper()
	l = newLogAt(t, level)
	l.node("a", "s-a", 1)
	l.node("b", "s-b", 1)
	team := wire.Stage{Name: "s", Kind: stagekind.Train, Run: jobfile.Elastic, Tasks: 3, Min: 1}
	if len(more) > 0 {
		team.Of = more[0].Name
	}
	l.submit("j", append(more, team)...)
	token = l.place(false, on("j/s/0", "a"), on("j/s/1", "b"))
	l.must(wire.CmdTaskResult, wire.TaskResult{Task: "j/s/0", Token: token, Usage: &wire.Usage{CPUMS: 100, PeakBytes: 7}})
	return l, token
}

// expectUsage checks the first stage of job "j".
func (l *log) expectUsage(want *wire.StageUsage) {
	l.t.Helper()
	v := l.s.Read()
	j, _ := v.Job(nil, "j")
	s := jobview.Of(v, nil, j, 10).Stages[0]
	if diff := cmp.Diff(want, s.Usage); diff != "" {
		l.t.Errorf("usage (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]string{"a", "b"}, s.Workers); diff != "" {
		l.t.Errorf("workers (-want +got):\n%s", diff)
	}
}

func TestPutUsage_CountsLateMemberOnce(t *testing.T) {
	l, token := finishTeam(t, featurelevel.Benchmarks)
	l.expectUsage(&wire.StageUsage{Usage: wire.Usage{CPUMS: 100, PeakBytes: 7}, Partial: true})
	late := wire.PutUsage{Task: "j/s/1", Token: token, Node: "b", Usage: wire.Usage{CPUMS: 50, PeakBytes: 5, Estimated: true}}
	for range 2 {
		l.must(wire.CmdPutUsage, late)
		l.expectUsage(&wire.StageUsage{Usage: wire.Usage{CPUMS: 150, PeakBytes: 7, Estimated: true}})
	}
	l.refused(wire.CodeNotFound, wire.CmdPutUsage, wire.PutUsage{Task: "deleted/s/0", Token: token})
}

func TestTaskResult_StoresNoUsageAtPreviousLevel(t *testing.T) {
	l, _ := finishTeam(t, featurelevel.Benchmarks-1)
	l.expectUsage(nil)
}

func TestJobView_AddsUsageOfTrialsToTheirStudy(t *testing.T) {
	study := wire.Stage{Name: "tune", Kind: stagekind.Tune, Run: jobfile.Batch, Tasks: 1, Fan: true}
	l, _ := finishTeam(t, featurelevel.Benchmarks, study)
	l.expectUsage(&wire.StageUsage{Usage: wire.Usage{CPUMS: 100, PeakBytes: 7}, Partial: true})
}
