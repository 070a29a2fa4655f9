// Package teamtest runs the tasks of an elastic stage in one process, and forms their rounds in place of a coordinator.
package teamtest

import (
	"context"
	"slices"
	"sync"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/worker/task"
	"cohort/worker/train/traintest"
)

// maxTasks is the maximum number of tasks of every Stage.
const maxTasks = 8

// Func is the function of a task.
type Func = func(ctx context.Context, env task.Env, a wire.Assignment) (wire.TaskResult, error)

// Stage is an elastic stage, whose tasks are numbered from 0. If a member has ended and a task requests a round, the other members
// get a new round.
type Stage struct {
	t       testing.TB
	network *traintest.Members
	tasks   []*runningTask
	ended   chan int // the numbers of the tasks, in the order in which they end

	mu          sync.Mutex // guards the fields below, and runningTask.hasEnded
	round       uint64
	members     []int
	isRequested bool // a task has requested a round after the current round
}

type runningTask struct {
	updates  *task.Updates
	cancel   context.CancelFunc
	hasEnded bool
	done     chan struct{} // closed after result and err are set
	result   wire.TaskResult
	err      error
}

// Start starts the given number of tasks, which wait for StartRound. Each runs the function that funcOf returns for its number. env and a
// are those of a task that works alone. The tasks are stopped when the test ends.
func Start(t testing.TB, tasks int, env task.Env, a wire.Assignment, funcOf func(number int) Func) *Stage {
	t.Helper()
	s := &Stage{t: t, network: traintest.NewMembers(t, tasks), ended: make(chan int, tasks)}
	for range tasks {
		s.tasks = append(s.tasks, &runningTask{updates: task.NewUpdates(wire.Assignment{}), done: make(chan struct{})})
	}
	a.Stage.Run = jobfile.Elastic
	a.Stage.Tasks = maxTasks
	env.Dial = traintest.Dial
	env.RequestRound = s.requestRound
	for k := range tasks {
		s.startTask(k, env, a, funcOf(k))
	}
	t.Cleanup(s.stopAll)
	return s
}

// StartTeam is like Start, but all tasks run the same function, and are members of the first round.
func StartTeam(t testing.TB, tasks int, env task.Env, a wire.Assignment, run Func) *Stage {
	t.Helper()
	s := Start(t, tasks, env, a, func(int) Func { return run })
	all := make([]int, tasks)
	for k := range all {
		all[k] = k
	}
	s.StartRound(all...)
	return s
}

func (s *Stage) startTask(k int, env task.Env, a wire.Assignment, run Func) {
	own := s.tasks[k]
	env.Hub = s.network.Hubs[k]
	env.Updates = own.updates
	a.Task.ID = s.network.Round.Members[k].Task
	ctx, cancel := context.WithCancel(s.t.Context())
	own.cancel = cancel
	go func() {
		defer close(own.done)
		own.result, own.err = run(ctx, env, a)
		s.ended <- k
		s.mu.Lock()
		defer s.mu.Unlock()
		own.hasEnded = true
		s.replaceBrokenRound()
	}()
}

// StartRound starts a round of the given tasks, in the order of their ranks.
func (s *Stage) StartRound(members ...int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.startRound(members)
}

// startRound requires s.mu.
func (s *Stage) startRound(members []int) {
	s.round++
	s.members = members
	s.isRequested = false
	round := wire.Round{Job: s.network.Round.Job, Stage: s.network.Round.Stage, Number: s.round}
	for _, k := range members {
		round.Members = append(round.Members, s.network.Round.Members[k])
	}
	for _, own := range s.tasks {
		own.updates.Receive(wire.Assignment{Round: &round})
	}
}

func (s *Stage) requestRound(q *wire.RoundRequest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if q != nil && q.Round == s.round {
		s.isRequested = true
		s.replaceBrokenRound()
	}
}

// replaceBrokenRound requires s.mu.
func (s *Stage) replaceBrokenRound() {
	remaining := slices.DeleteFunc(slices.Clone(s.members), func(k int) bool { return s.tasks[k].hasEnded })
	if s.isRequested && len(remaining) < len(s.members) {
		s.startRound(remaining)
	}
}

// Wait returns the result of task k, once it has ended.
func (s *Stage) Wait(k int) (wire.TaskResult, error) {
	own := s.tasks[k]
	<-own.done
	return own.result, own.err
}

// Stop cancels task k, waits for it, and returns its error.
func (s *Stage) Stop(k int) error {
	s.tasks[k].cancel()
	_, err := s.Wait(k)
	return err
}

// Finish returns the result of the first task that ends, and stops the other tasks.
func (s *Stage) Finish() (wire.TaskResult, error) {
	first := <-s.ended
	s.stopAll()
	return s.Wait(first)
}

func (s *Stage) stopAll() {
	s.StartRound() // without members, so that no task takes over the work of a stopped task
	for k := range s.tasks {
		_ = s.Stop(k) // Wait returns the error again
	}
}
