package team

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/worker/task"
	"cohort/worker/team/teamtest"
)

const testParts = 6

// testRequest asks for a label of each part.
type testRequest struct {
	Prefix string

	bulk []byte
}

func (q *testRequest) WriteBulk(w io.Writer) error {
	_, err := w.Write(q.bulk)
	return err
}

func (q *testRequest) ReadBulk(r io.Reader, _ string) (err error) {
	q.bulk, err = io.ReadAll(r)
	return err
}

func (q *testRequest) CloseBulk() { q.bulk = nil }

// testJob is a stage whose result has the number of its leader, and the results of one pass. Its hooks may be nil.
type testJob struct {
	bulk       []byte
	beforeWork func(ctx context.Context, member int) error
	beforePart func(ctx context.Context, member, part int) error

	mu       sync.Mutex
	leaders  []int            // the members that have started the work
	computed [testParts][]int // the members that have completed each part
}

func (j *testJob) start(t *testing.T, members int) *teamtest.Stage {
	t.Helper()
	return teamtest.Start(t, members, newEnv(), wire.Assignment{}, j.funcOf)
}

func (j *testJob) funcOf(member int) teamtest.Func {
	return func(ctx context.Context, env task.Env, a wire.Assignment) (wire.TaskResult, error) {
		compute := func(ctx context.Context, q *testRequest, part int) (string, error) {
			return j.compute(ctx, q, member, part)
		}
		pass := &Pass[testRequest, string]{Env: env, Name: "labelling", Compute: compute}
		work := func(ctx context.Context, l *Leader) (wire.TaskResult, error) { return j.work(ctx, l, pass, member) }
		return Lead(ctx, env, a, work, pass)
	}
}

func (j *testJob) work(ctx context.Context, l *Leader, pass *Pass[testRequest, string], member int) (r wire.TaskResult, err error) {
	j.mu.Lock()
	j.leaders = append(j.leaders, member)
	j.mu.Unlock()
	if j.beforeWork != nil {
		if err := j.beforeWork(ctx, member); err != nil {
			return r, err
		}
	}
	labels := make([]string, testParts)
	q := &testRequest{Prefix: fmt.Sprint("leader", member), bulk: j.bulk}
	err = pass.Update(ctx, l, q, slices.Repeat([]int64{1}, testParts), labels)
	r.Result = fmt.Append(nil, labels)
	return r, err
}

func (j *testJob) compute(ctx context.Context, q *testRequest, member, part int) (string, error) {
	if j.beforePart != nil {
		if err := j.beforePart(ctx, member, part); err != nil {
			return "", err
		}
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.computed[part] = append(j.computed[part], member)
	return labelOf(q, part), nil
}

func labelOf(q *testRequest, part int) string {
	return fmt.Sprint(q.Prefix, "/", crc32.ChecksumIEEE(q.bulk), "/", part)
}

// wantSuccess waits for a task, and checks that it has reported the results of its own request.
func (j *testJob) wantSuccess(t *testing.T, s *teamtest.Stage, leader int) {
	t.Helper()
	r, err := s.Wait(leader)
	if err != nil {
		t.Fatalf("member %d: %v", leader, err)
	}
	var labels []string
	for part := range testParts {
		labels = append(labels, labelOf(&testRequest{Prefix: fmt.Sprint("leader", leader), bulk: j.bulk}, part))
	}
	if got, want := string(r.Result), fmt.Sprint(labels); got != want {
		t.Errorf("result = %s, want %s", got, want)
	}
}

func (j *testJob) wantLeaders(t *testing.T, want ...int) {
	t.Helper()
	j.mu.Lock()
	defer j.mu.Unlock()
	if !slices.Equal(j.leaders, want) {
		t.Errorf("the work was started by the members %v, want %v", j.leaders, want)
	}
}

func (j *testJob) wantComputed(t *testing.T, want [testParts][]int) {
	t.Helper()
	j.mu.Lock()
	defer j.mu.Unlock()
	if diff := cmp.Diff(want, j.computed); diff != "" {
		t.Errorf("members by part (-want +got):\n%s", diff)
	}
}

// await returns when a channel is closed or the context ends.
func await(ctx context.Context, c <-chan struct{}) error {
	select {
	case <-c:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func TestLead_DividesThePartsWithoutChangingTheResult(t *testing.T) {
	t.Parallel()
	for _, members := range []int{1, 3, 8} {
		t.Run(fmt.Sprint(members, " members"), func(t *testing.T) {
			t.Parallel()
			j := &testJob{}
			s := j.start(t, members)
			s.StartRound([]int{0, 1, 2, 3, 4, 5, 6, 7}[:members]...)
			j.wantSuccess(t, s, 0)
			j.wantLeaders(t, 0)
			var want [testParts][]int
			for part := range want {
				want[part] = []int{part % members}
			}
			j.wantComputed(t, want)
		})
	}
}

func TestLead_HelperNeverSucceeds(t *testing.T) {
	t.Parallel()
	failed := errors.New("a gate has failed")
	for name, want := range map[string]error{"the leader succeeds": nil, "the leader fails": failed} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := &testJob{beforeWork: func(context.Context, int) error { return want }}
			s := j.start(t, 2)
			s.StartRound(0, 1)
			if _, err := s.Wait(0); !errors.Is(err, want) {
				t.Errorf("the leader's error = %v, want %v", err, want)
			}
			if err := s.Stop(1); !errors.Is(err, context.Canceled) {
				t.Errorf("the helper's error = %v, want %v", err, context.Canceled)
			}
			j.wantLeaders(t, 0)
		})
	}
}

func TestLead_RepeatsOnlyThePartsOfALostHelper(t *testing.T) {
	t.Parallel()
	crash := errors.New("crashed")
	j := &testJob{beforePart: func(_ context.Context, member, part int) error {
		if member == 1 && part == 4 {
			return crash
		}
		return nil
	}}
	s := j.start(t, 3)
	s.StartRound(0, 1, 2)
	if _, err := s.Wait(1); !errors.Is(err, crash) {
		t.Errorf("the lost helper's error = %v, want %v", err, crash)
	}
	j.wantSuccess(t, s, 0)
	j.wantLeaders(t, 0)
	for part, members := range j.computed {
		want := 1
		if part == 1 { // the helper had completed this part, but not sent it
			want = 2
		}
		if len(members) != want {
			t.Errorf("part %d was computed by the members %v, want %d of them", part, members, want)
		}
	}
}

func TestLead_ReportsALostHelperWhileItComputes(t *testing.T) {
	t.Parallel()
	var once sync.Once
	isComputing := make(chan struct{})
	j := &testJob{beforePart: func(ctx context.Context, member, _ int) (err error) {
		switch member {
		case 0:
			once.Do(func() {
				close(isComputing)
				err = await(ctx, nil) // only a new round ends this part
			})
		case 1:
			<-isComputing
			err = errors.New("crashed")
		}
		return err
	}}
	s := teamtest.Start(t, 3, newEnv(), wire.Assignment{}, func(member int) teamtest.Func {
		return func(ctx context.Context, env task.Env, a wire.Assignment) (wire.TaskResult, error) {
			if member != 0 {
				env.RequestRound = func(*wire.RoundRequest) {}
			}
			ctx, cancel := context.WithTimeout(ctx, time.Minute)
			defer cancel()
			return j.funcOf(member)(ctx, env, a)
		}
	})
	s.StartRound(0, 1, 2)
	j.wantSuccess(t, s, 0)
	j.wantLeaders(t, 0)
}

func TestLead_ReplacesALostLeaderAndDiscardsItsResults(t *testing.T) {
	t.Parallel()
	helperHasResult := make(chan struct{})
	signal := sync.OnceFunc(func() { close(helperHasResult) })
	j := &testJob{beforePart: func(ctx context.Context, member, part int) error {
		if member == 0 {
			return await(ctx, nil)
		}
		if part == 5 { // the second part of member 2
			signal()
		}
		return nil
	}}
	s := j.start(t, 3)
	s.StartRound(0, 1, 2)
	<-helperHasResult
	if err := s.Stop(0); !errors.Is(err, context.Canceled) {
		t.Errorf("the lost leader's error = %v, want %v", err, context.Canceled)
	}
	j.wantSuccess(t, s, 1)
	j.wantLeaders(t, 0, 1)
}

func TestLead_ContinuesItsWorkWhenAMemberJoins(t *testing.T) {
	t.Parallel()
	started, joined := make(chan struct{}), make(chan struct{})
	signalStart := sync.OnceFunc(func() { close(started) })
	signalJoin := sync.OnceFunc(func() { close(joined) })
	j := &testJob{beforePart: func(ctx context.Context, member, _ int) error {
		if member == 1 {
			signalJoin()
		}
		signalStart()
		return await(ctx, joined)
	}}
	s := j.start(t, 2)
	s.StartRound(0)
	<-started
	s.StartRound(1, 0) // the new member has rank 0
	j.wantSuccess(t, s, 0)
	j.wantLeaders(t, 0)
}

func TestLead_KeepsTheOlderOfTwoLeaders(t *testing.T) {
	t.Parallel()
	started, resigned := make(chan struct{}, 2), make(chan struct{})
	j := &testJob{beforeWork: func(ctx context.Context, member int) error {
		started <- struct{}{}
		if member == 1 {
			defer close(resigned)
			return await(ctx, nil)
		}
		return await(ctx, resigned)
	}}
	s := j.start(t, 2)
	for member := range 2 {
		s.StartRound(member)
		<-started
	}
	s.StartRound(1, 0)
	j.wantSuccess(t, s, 0)
	j.wantLeaders(t, 0, 1)
	j.wantComputed(t, [testParts][]int{{1}, {0}, {1}, {0}, {1}, {0}})
}

func TestLead_SendsARequestThatIsLargerThanAChunk(t *testing.T) {
	t.Parallel()
	j := &testJob{bulk: make([]byte, 2*chunkBytes+3)}
	if _, err := rand.NewChaCha8([32]byte{}).Read(j.bulk); err != nil {
		t.Fatal(err)
	}
	s := j.start(t, 2)
	s.StartRound(0, 1)
	j.wantSuccess(t, s, 0)
	j.wantComputed(t, [testParts][]int{{0}, {1}, {0}, {1}, {0}, {1}})
}

func TestPass_UpdatesOnlyThePartsThatHaveACost(t *testing.T) {
	t.Parallel()
	run := func(ctx context.Context, env task.Env, a wire.Assignment) (wire.TaskResult, error) {
		multiply := func(_ context.Context, factor *int, part int) (int, error) { return *factor * part, nil }
		pass := &Pass[int, int]{Env: env, Name: "multiplying", Compute: multiply}
		work := func(ctx context.Context, l *Leader) (r wire.TaskResult, err error) {
			products := make([]int, 4)
			for factor, costs := range [][]int64{1: {1, 1, 1, 1}, 2: {0, 1, 0, 1}, 3: {0, 0, 0, 0}} {
				if err := pass.Update(ctx, l, &factor, costs, products); err != nil {
					return r, err
				}
			}
			r.Result = fmt.Append(nil, products)
			return r, nil
		}
		return Lead(ctx, env, a, work, pass)
	}
	const want = "[0 2 2 6]"
	alone, err := run(t.Context(), newEnv(), wire.Assignment{})
	if got := string(alone.Result); err != nil || got != want {
		t.Errorf("alone: got %s and error %v, want %s", got, err, want)
	}
	together, err := teamtest.StartTeam(t, 2, newEnv(), wire.Assignment{}, run).Finish()
	if got := string(together.Result); err != nil || got != want {
		t.Errorf("in a team: got %s and error %v, want %s", got, err, want)
	}
}

func TestLead_DoesNotWaitForHelpersToBeStopped(t *testing.T) {
	t.Parallel()
	env := newEnv()
	env.Timings.Linger = time.Hour // the leader returns only if the helpers leave the round by themselves
	j := &testJob{}
	s := teamtest.Start(t, 3, env, wire.Assignment{}, j.funcOf)
	s.StartRound(0, 1, 2)
	j.wantSuccess(t, s, 0)
}
