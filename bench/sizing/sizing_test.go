package sizing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/client"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// fakeCluster reports that each benchmark job has run from time 100 to 200, with the given training tasks.
type fakeCluster struct {
	tasks   []wire.Task
	other   wire.JobView
	stopErr error
	stopped []string
}

func (c *fakeCluster) SubmitBenchmark(_ context.Context, q wire.BenchmarkRequest) (wire.SubmitReply, error) {
	return wire.SubmitReply{ID: fmt.Sprint("on-", q.Workers)}, nil
}

func (c *fakeCluster) Stop(ctx context.Context, id string, _ wire.StopRequest) (wire.SubmitReply, error) {
	c.stopped = append(c.stopped, id)
	return wire.SubmitReply{}, cmp.Or(ctx.Err(), c.stopErr)
}

func (c *fakeCluster) JobStages(_ context.Context, id, _ string) (wire.JobView, error) {
	if id == c.other.ID {
		return c.other, nil
	}
	train := wire.StageView{Stage: wire.Stage{Name: "train", Kind: stagekind.Train}, TaskList: c.tasks}
	return wire.JobView{Job: wire.Job{ID: id, Submitted: 100, Ended: 200}, Stages: []wire.StageView{train}}, nil
}

func (c *fakeCluster) ListJobs(context.Context, client.JobQuery) ([]wire.JobView, error) {
	return []wire.JobView{c.other}, nil
}

func (c *fakeCluster) Nodes(context.Context) ([]wire.NodeView, error) { return nil, nil }

func TestRun_StopsJobAndKeepsEarlierRunsAfterInterruption(t *testing.T) {
	for name, stopErr := range map[string]error{"reachable": nil, "unreachable": errors.New("connection refused")} {
		t.Run(name, func(t *testing.T) {
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			c := &fakeCluster{stopErr: stopErr}
			b := Benchmark{Cluster: c, Spec: parseSpec(t, ""), Sizes: []Size{{Workers: 1}, {Workers: 2}, {Workers: 4}}}
			b.Await = func(ctx context.Context, _ string, size Size) (bool, error) {
				if size.Workers == 2 {
					interrupt()
				}
				return false, ctx.Err()
			}
			r, err := b.Run(ctx)
			if !errors.Is(err, context.Canceled) {
				t.Errorf("error = %v, want the interruption", err)
			}
			_, mayStillRun := errors.AsType[*StopError](err)
			if want := stopErr != nil; mayStillRun != want {
				t.Errorf("error = %v, want a StopError: %t", err, want)
			}
			if !slices.Equal(c.stopped, []string{"on-2"}) {
				t.Errorf("stopped jobs = %v, want on-2", c.stopped)
			}
			if len(r.Runs) != 1 {
				t.Errorf("runs = %+v, want the first run", r.Runs)
			}
		})
	}
}

func TestRun_NamesDisturbances(t *testing.T) {
	steady := wire.Task{Attempt: 1, Node: "b"}
	for name, c := range map[string]struct {
		second     wire.Task
		otherCores int
		otherRan   [2]int64
		hadOutage  bool
		want       []string
	}{
		"job that ran earlier": {second: steady, otherCores: 1, otherRan: [2]int64{10, 100}},
		"job that only waits":  {second: steady, otherRan: [2]int64{10, 0}},
		"job that still runs":  {second: steady, otherCores: 1, otherRan: [2]int64{150, 0}, want: []string{"job other ran at the same time"}},
		"outage":               {second: steady, hadOutage: true, want: []string{"the cluster was unreachable for a while"}},
		"lost worker":          {second: wire.Task{Attempt: 1}, want: []string{"a task of stage train was interrupted"}},
		"busy worker":          {want: []string{"the job got only 1 of 2 workers"}},
	} {
		t.Run(name, func(t *testing.T) {
			stage := wire.Stage{Resources: wire.Resources{Cores: c.otherCores}, Ran: [][2]int64{c.otherRan}}
			other := wire.JobView{Job: wire.Job{ID: "other"}, Stages: []wire.StageView{{Stage: stage}}}
			cluster := &fakeCluster{tasks: []wire.Task{{Attempt: 1, Node: "a"}, c.second}, other: other}
			b := Benchmark{Cluster: cluster, Spec: parseSpec(t, ""), Sizes: []Size{{Workers: 2}}}
			b.Await = func(context.Context, string, Size) (bool, error) { return c.hadOutage, nil }
			r, err := b.Run(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if got := r.Runs[0].Disturbances; !slices.Equal(got, c.want) {
				t.Errorf("disturbances = %q, want %q", got, c.want)
			}
			if text := r.Recommendation.Text; strings.Contains(text, "Repeat") != (c.want != nil) {
				t.Errorf("recommendation = %q, want advice to repeat only a disturbed benchmark", text)
			}
		})
	}
}

// timedCluster reports that its jobs took the given times, in the order of their submission.
type timedCluster struct {
	fakeCluster
	seconds []int64
}

func (c *timedCluster) JobStages(_ context.Context, id, _ string) (wire.JobView, error) {
	j := wire.JobView{Job: wire.Job{ID: id, Ended: 1000 * c.seconds[0]}, Stages: []wire.StageView{{Workers: []string{"a", "b"}}}}
	c.seconds = c.seconds[1:]
	return j, nil
}

func (c *timedCluster) ListJobs(context.Context, client.JobQuery) ([]wire.JobView, error) {
	return nil, nil
}

func TestRun_RepeatsSmallerSizeBeforeRecommendingLargerSize(t *testing.T) {
	for name, c := range map[string]struct {
		seconds    []int64 // of the reading, the runs on 1 and 2 workers, and the repeat
		wantRepeat bool
		want       int
	}{
		"no saving":   {seconds: []int64{1, 100, 90}, want: 1},
		"real saving": {seconds: []int64{1, 100, 50, 98}, wantRepeat: true, want: 2},
		"noise":       {seconds: []int64{1, 100, 50, 55}, wantRepeat: true, want: 1},
	} {
		t.Run(name, func(t *testing.T) {
			b := Benchmark{Cluster: &timedCluster{seconds: c.seconds}, Spec: parseSpec(t, ""), Sizes: []Size{{Workers: 1}, {Workers: 2}}}
			b.Await = func(context.Context, string, Size) (bool, error) { return false, nil }
			r, err := b.Run(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if hasRepeat := r.Repeat != nil; hasRepeat != c.wantRepeat {
				t.Errorf("repeat = %+v, want a repeat: %t", r.Repeat, c.wantRepeat)
			}
			if r.Recommendation.Workers != c.want {
				t.Errorf("recommendation = %q, want %d workers", r.Recommendation.Text, c.want)
			}
		})
	}
}
