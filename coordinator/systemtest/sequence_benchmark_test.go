package systemtest

import (
	"context"
	"errors"
	"fmt"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/bench/sizing"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

var errAbandoned = errors.New("the command was killed")

// killedClient belongs to a command that cannot stop its job, so the job meets the following operations.
type killedClient struct{ sizing.Cluster }

func (killedClient) Stop(context.Context, string, wire.StopRequest) (wire.SubmitReply, error) {
	return wire.SubmitReply{}, nil
}

// benchmark runs the code of "cohort bench cluster" on the course's job file. If a job is held, an even choice kills the
// command, and an odd choice interrupts it.
func (s *school) benchmark(c *courseLedger, choice int) error {
	spec, err := jobfile.ParseSpec("job file", []byte(c.jobFile(choice, s.uploadAnswers(c.exported))))
	if err != nil {
		s.t.Fatal(err)
	}
	b := sizing.Benchmark{Cluster: s.api, Spec: spec, Sizes: []sizing.Size{{Workers: 1}, {Workers: 2}}, Epochs: 1, Await: s.awaitBenchmark}
	if choice%2 == 0 {
		b.Cluster = killedClient{s.api}
	}
	isQuiet := s.hold.heldStage() == "" && s.unfinishedWork() == nil
	before := describeProduction(s.view())
	r, err := b.Run(s.t.Context())
	if err == nil && !r.EqualWeights && r.WeightsNote == "" {
		s.violate("a benchmark has the same weights for all sizes", "%+v", r.Runs)
	}
	if diff := gocmp.Diff(before, describeProduction(s.view())); isQuiet && diff != "" {
		s.violate("a benchmark changes nothing in production", "(-before +after):\n%s", diff)
	}
	return err
}

func (s *school) awaitBenchmark(_ context.Context, id string, _ sizing.Size) (hadOutage bool, err error) {
	s.settle()
	v := s.view()
	for _, stage := range v.Stages(nil, id) {
		isReused := stage.Reused != "" && stage.Name != "extract"
		if stage.Key != "" || isReused {
			s.violate("a benchmark does not use the cache", "%s/%s has the key %q, and reused %q", id, stage.Name, stage.Key, stage.Reused)
		}
	}
	if j, _ := v.Job(nil, id); j.Status != wire.Done {
		return false, fmt.Errorf("%w: job %s is %s", errAbandoned, id, j.Status)
	}
	return false, nil
}

// describeProduction lists the records that a benchmark must not change. It omits what a rollout changes over time.
func describeProduction(v *state.View) (lines []string) {
	for _, m := range v.Models(nil) {
		lines = append(lines, fmt.Sprintf("model %s has had %d versions", m.Name, m.Versions))
	}
	for _, s := range v.Schedules(nil) {
		lines = append(lines, fmt.Sprintf("schedule %s has the run %s and the file %s", s.Name, s.Run, s.Spec))
	}
	for _, f := range v.Feeds() {
		lines = append(lines, fmt.Sprintf("feed %s has the index %d", f.Model, f.ModifyIndex))
	}
	for _, f := range v.FeatureSets(nil) {
		lines = append(lines, fmt.Sprintf("feature set %s of %s is from %s", f.ID, f.Name, f.Job))
	}
	return append(lines, fmt.Sprintf("the schedules continue from %v", v.SourceJobs()))
}
