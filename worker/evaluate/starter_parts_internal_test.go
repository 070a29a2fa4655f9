package evaluate

import (
	"context"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/worker/cores"
	"cohort/worker/task"
	"cohort/worker/team"
	"cohort/worker/team/teamtest"
	"cohort/worker/train"
	"cohort/worker/train/traintest"
)

func TestFitStarterInParts_GivesTheSumsOfOnePass(t *testing.T) {
	t.Parallel()
	students := traintest.NewStudents(7)
	// With a short window, each student has several sequences, which one part must rate together.
	training, err := sequence.Cut(students.List, sequence.Options{Window: 3, Vocabulary: kernels.Vocabulary{Skills: students.Skills}})
	if err != nil {
		t.Fatal(err)
	}
	want := fitStarter(training, students.Skills)
	fit := func(ctx context.Context, env task.Env, a wire.Assignment) (wire.TaskResult, error) {
		return team.Together(ctx, env, a, func(ctx context.Context, members *team.Team) (wire.TaskResult, error) {
			c := &comparison{env: env, a: a, team: members, data: &train.Corpus{Skills: make([]string, students.Skills)}, test: training}
			got, err := c.fitStarterInParts(ctx, training)
			if diff := cmp.Diff(want, got, cmp.AllowUnexported(starterSums{})); diff != "" {
				t.Errorf("sums (-alone +together):\n%s", diff)
			}
			return wire.TaskResult{}, err
		})
	}
	r := newRound(t, 1, students)
	const members = 3
	a := r.assignment(0, traintest.Settings())
	traintest.SetKind(&a, stagekind.Evaluate)
	alone := r.env(0)
	alone.Share = cores.NewPool(members).Reserve(1, 0)
	if _, err := fit(t.Context(), alone, a); err != nil {
		t.Errorf("lone task: %v", err)
	}
	running := teamtest.StartTeam(t, members, r.env(0), a, fit)
	for rank := range members {
		if _, err := running.Wait(rank); err != nil {
			t.Errorf("member %d: %v", rank, err)
		}
	}
}

func TestStarterSums_RejectTruncatedData(t *testing.T) {
	t.Parallel()
	want := starterSums{skills: sumsByID{{Excess: -1 << 40, Variance: 3}}, items: sumsByID{{}, {Excess: 5, Variance: 1 << 50}}}
	data, err := want.MarshalBinary()
	if err != nil {
		t.Fatal(err)
	}
	var got starterSums
	for size := range len(data) {
		if err := got.UnmarshalBinary(data[:size]); err == nil {
			t.Errorf("got no error for %d of %d bytes", size, len(data))
		}
	}
	if err := got.UnmarshalBinary(data); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got, cmp.AllowUnexported(starterSums{})); diff != "" {
		t.Errorf("sums (-want +got):\n%s", diff)
	}
}
