package team

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"cohort/coordinator/wire"
	"cohort/worker/task"
	"cohort/worker/team/teamtest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func newEnv() task.Env {
	return task.Env{Logger: slog.New(slog.DiscardHandler), Progress: func(wire.Progress) {}}
}

func TestTogether_RepeatsOnlyTheWorkOfALostMember(t *testing.T) {
	t.Parallel()
	const plans, parts = 3, 6
	crash := errors.New("crashed")
	var mu sync.Mutex
	computed := map[string][]int{} // ranks by part
	work := func(ctx context.Context, members *Team, rank int) (r wire.TaskResult, err error) {
		for number := range plans {
			var p Plan
			found := make([]string, parts)
			for k := range found {
				AddPart(&p, 1, &found[k], func() (string, error) {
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
			if err := members.Run(ctx, 1, &p); err != nil {
				return r, err
			}
			r.Result = fmt.Append(r.Result, found)
		}
		return r, nil
	}
	s := teamtest.Start(t, 3, newEnv(), wire.Assignment{}, func(rank int) teamtest.Func {
		return func(ctx context.Context, env task.Env, a wire.Assignment) (wire.TaskResult, error) {
			return Together(ctx, env, a, func(ctx context.Context, members *Team) (wire.TaskResult, error) { return work(ctx, members, rank) })
		}
	})
	s.StartRound(0, 1, 2)
	const want = "[0/0 0/1 0/2 0/3 0/4 0/5][1/0 1/1 1/2 1/3 1/4 1/5][2/0 2/1 2/2 2/3 2/4 2/5]"
	if _, err := s.Wait(0); !errors.Is(err, crash) {
		t.Errorf("got %v from the first member, want its own error", err)
	}
	for rank := 1; rank < 3; rank++ {
		r, err := s.Wait(rank)
		if got := string(r.Result); err != nil || got != want {
			t.Errorf("member %d: got %s and error %v, want %s", rank, got, err, want)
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
