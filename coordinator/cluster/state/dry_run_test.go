package state_test

import (
	"fmt"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// BenchmarkDryRun measures the work that a dry run adds to a command, by the number of finished pipelines in the state.
func BenchmarkDryRun(b *testing.B) {
	for _, jobs := range []int{200, 2000} {
		l := newLog(b)
		l.node("a", "s-a", 2)
		for k := range jobs {
			l.runPipeline(fmt.Sprint("weekly-", k), k)
		}
		next := readPipeline(b, "next", jobs)
		benchmarkDryRun(b, l.s, jobs, wire.CmdSubmitJob, wire.SubmitJob{Job: next.job, Stages: next.stages})
		benchmarkDryRun(b, l.s, jobs, wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"weekly-1"}})
	}
}

func benchmarkDryRun(b *testing.B, s *state.Store, jobs int, command wire.Number, body any) {
	b.Helper()
	env, err := state.Envelope(command, body, "test", "")
	if err != nil {
		b.Fatal(err)
	}
	b.Run(fmt.Sprintf("%s/jobs=%d", command.Name(), jobs), func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if _, out := s.DryRun(env); out.Code != wire.OK {
				b.Fatal(out.Error)
			}
		}
	})
}
