package evaluate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/worker/task"
	"cohort/worker/train"
	"cohort/worker/train/traintest"
)

// elasticStage runs the tasks of an elastic stage. The first round has the given members. As soon as a member requests another
// round, all members but the first get one.
type elasticStage struct {
	*round
	updates []*task.Updates
}

func newElasticStage(r *round, members int) *elasticStage {
	s := &elasticStage{round: &round{Members: traintest.NewMembers(r.t, members), t: r.t, blobs: r.blobs, students: r.students}}
	for range members {
		s.updates = append(s.updates, task.NewUpdates(wire.Assignment{Round: &s.Round}))
	}
	return s
}

// runAll runs one task for each member. a is the assignment of a task that works alone.
func (s *elasticStage) runAll(a wire.Assignment, run func(rank int, env task.Env, a wire.Assignment) (wire.TaskResult, error)) ([]wire.TaskResult, []error) {
	results := make([]wire.TaskResult, len(s.Hubs))
	errs := make([]error, len(s.Hubs))
	a.Stage.Run = jobfile.Elastic
	a.Stage.Tasks = 5
	next := s.Round
	next.Number++
	next.Members = next.Members[1:]
	var running sync.WaitGroup
	for rank := range s.Hubs {
		env := s.env(rank)
		env.Updates = s.updates[rank]
		env.RequestRound = func(q *wire.RoundRequest) {
			for _, u := range s.updates {
				if q != nil {
					u.Receive(wire.Assignment{Round: &next})
				}
			}
		}
		own := a
		own.Task.ID = s.Round.Members[rank].Task
		running.Go(func() { results[rank], errs[rank] = run(rank, env, own) })
	}
	running.Wait()
	return results, errs
}

func TestEvaluate_GivesTheSameResultOnAnyNumberOfWorkers(t *testing.T) {
	t.Parallel()
	for name, s := range map[string]wire.TrainSettings{"dkt": traintest.Settings(), "rekt": traintest.ReKT()} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRound(t, 1, nil)
			data := r.store(eventsOf(traintest.NewStudents(80), true, true))
			if name == "rekt" {
				data = r.withItems(data)
			}
			s.Train.Epochs = 1
			env := r.env(0)
			env.Shards = data
			var weights []string
			for seed := range uint32(2) {
				s.Train.Seed = seed
				a := r.assignment(0, s)
				a.Stage.Code = stagekind.VersionAt(stagekind.Train, wire.FeatureLevel)
				trained, err := train.Train(t.Context(), env, a)
				if err != nil {
					t.Fatal(err)
				}
				weights = append(weights, trained.Outputs["weights"])
			}
			for kind, run := range map[stagekind.Kind]func(context.Context, task.Env, wire.Assignment) (wire.TaskResult, error){
				stagekind.Test: Test, stagekind.Evaluate: Evaluate,
			} {
				a := r.assignment(0, wire.EvaluateSettings{TestSettings: wire.TestSettings{Window: s.Window, Split: s.Split, Model: s.Model, Train: s.Train, Baselines: true}})
				a.Stage.Kind = kind
				a.Stage.Code = stagekind.VersionAt(kind, wire.FeatureLevel)
				a.Production = &wire.Lineage{Manifest: r.put(wire.ModelManifest{Dataset: wire.ErasedFile})} // no overlap with the test students
				a.Stage.Inputs["weights"] = weights[0]
				a.Stage.Inputs["production"] = weights[1]
				want, err := run(t.Context(), env, a)
				if err != nil {
					t.Fatal(err)
				}
				for _, members := range []int{1, 3} {
					results, errs := newElasticStage(r, members).runAll(a, func(_ int, env task.Env, a wire.Assignment) (wire.TaskResult, error) {
						env.Shards = data
						return run(t.Context(), env, a)
					})
					for rank, got := range results {
						if diff := cmp.Diff(want, got); errs[rank] != nil || diff != "" {
							t.Errorf("%s, member %d of %d: error %v (-alone +together):\n%s", kind, rank, members, errs[rank], diff)
						}
					}
				}
			}
		})
	}
}

// withItems returns shards of the same dataset that have items and times.
func (r *round) withItems(without *storedData) *storedData {
	r.t.Helper()
	answers, err := lake.ReadAnswers(r.t.Context(), r.blobs, without.set.Dataset, lake.Combine)
	if err != nil {
		r.t.Fatal(err)
	}
	with := &storedData{set: without.set}
	with.set.Items = r.put(answers.Items)
	for _, h := range answers.Students {
		with.list = append(with.list, h.History)
	}
	return with
}

func TestRunInTeam_RepeatsOnlyTheWorkOfALostMember(t *testing.T) {
	t.Parallel()
	const plans, parts = 3, 6
	crash := errors.New("crashed")
	var mu sync.Mutex
	computed := map[string][]int{} // ranks by part
	results, errs := newElasticStage(newRound(t, 1, nil), 3).runAll(wire.Assignment{}, func(rank int, env task.Env, a wire.Assignment) (wire.TaskResult, error) {
		return runInTeam(t.Context(), env, a, func(ctx context.Context, members *team) (r wire.TaskResult, err error) {
			for number := range plans {
				var p plan
				found := make([]string, parts)
				for k := range found {
					addPart(&p, 1, &found[k], func() (string, error) {
						if rank == 0 && number == 1 {
							return "", crash
						}
						name := fmt.Sprint(number, "/", k)
						mu.Lock()
						defer mu.Unlock()
						computed[name] = append(computed[name], rank)
						return name, nil
					})
				}
				if err := members.run(ctx, 1, &p); err != nil {
					return r, err
				}
				r.Result = fmt.Append(r.Result, found)
			}
			return r, nil
		})
	})
	const want = "[0/0 0/1 0/2 0/3 0/4 0/5][1/0 1/1 1/2 1/3 1/4 1/5][2/0 2/1 2/2 2/3 2/4 2/5]"
	if !errors.Is(errs[0], crash) {
		t.Errorf("got %v from the first member, want its own error", errs[0])
	}
	for rank := 1; rank < 3; rank++ {
		if got := string(results[rank].Result); errs[rank] != nil || got != want {
			t.Errorf("member %d: got %s and error %v, want %s", rank, got, errs[rank], want)
		}
	}
	for name, ranks := range computed {
		if len(ranks) != 1 {
			t.Errorf("part %s was computed by the members %v, want once", name, ranks)
		}
	}
	if !slices.Equal(computed["0/0"], []int{0}) || !slices.Equal(computed["0/2"], []int{2}) {
		t.Errorf("got %v, want the first plan divided among all members", computed)
	}
}
