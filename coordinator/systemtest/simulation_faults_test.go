package systemtest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// startClients starts clients that submit jobs, write and read the notes of model versions, promote versions, and send
// and count attempts. It returns a function that stops the clients and waits for them.
func (s *chaosSimulation) startClients() (stop func()) {
	ctx, cancel := context.WithCancel(s.t.Context())
	var clients sync.WaitGroup
	start := func(host string, pause time.Duration, do func(api *client.Client, k int)) {
		api, chance := s.client(host), rand.New(rand.NewPCG(s.seed, uint64(len(s.apis))))
		clients.Go(func() {
			for k := 0; ctx.Err() == nil; k++ {
				do(api, k)
				sleep(pause/2 + time.Duration(chance.Int64N(int64(pause))))
			}
		})
	}
	for version := range 2 {
		s.promote(s.client("laptop"), version+1, wire.Development) // record each version's initial stage in the history
	}
	// Stopping the clients does not cancel their requests, because a cancelled request would have an unknown outcome.
	start("submitter", 3*time.Second, func(api *client.Client, k int) { s.submit(api, fmt.Sprint("job", k)) })
	for n := range 2 {
		host := fmt.Sprint("editor", n)
		start(host, time.Second, func(api *client.Client, k int) { s.writeNotes(api, 1+k%2, fmt.Sprint(host, "-", k)) })
		start(fmt.Sprint("reader", n), 500*time.Millisecond, func(api *client.Client, _ int) { s.readNotes(api, 1+n) })
		app := fmt.Sprint("app", n)
		start(app, 500*time.Millisecond, func(api *client.Client, k int) {
			s.sendAttempt(api, fmt.Sprint("student", k%2), fmt.Sprint(app, "-", k))
		})
		start(fmt.Sprint("teacher", n), 300*time.Millisecond, func(api *client.Client, k int) { s.countAnswers(api, fmt.Sprint("student", n), k%2 == 0) })
	}
	stages := []wire.ModelStage{wire.Staging, wire.Development}
	start("promoter", 2*time.Second, func(api *client.Client, k int) { s.promote(api, 1, stages[k%2]) })
	return func() {
		cancel()
		clients.Wait()
	}
}

// leaderNow returns the ID of a current leader, or "" if there is none, as when the disks are too slow for an election.
func (s *chaosSimulation) leaderNow() string {
	for _, id := range coordinatorIDs {
		if n := s.coordinators[id]; n != nil && n.IsLeader() {
			return id
		}
	}
	return ""
}

// failingJob returns a job file whose tasks fail on their first attempt, so that each task waits for a retry.
func failingJob(name string) string {
	return fmt.Sprintf("name: %s\nkind: graph\nstages: [{name: only, kind: noop, tasks: 2, retries: 3, settings: {fail_attempts: 1}}]\n", name)
}

func (s *chaosSimulation) submit(api *client.Client, name string) {
	r, err := api.Submit(s.t.Context(), failingJob(name))
	if err != nil {
		return // the outcome is unknown
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.submitted[name] = r.ID
}

func (s *chaosSimulation) writeNotes(api *client.Client, version int, text string) {
	_ = s.history.Write(fmt.Sprint("notes of version ", version), text, func() error {
		_, err := api.SetNotes(s.t.Context(), wire.SetModel{Model: "rasch", Version: version, Notes: &text})
		return err
	})
}

func (s *chaosSimulation) promote(api *client.Client, version int, to wire.ModelStage) {
	_ = s.history.Write(fmt.Sprint("stage of version ", version), string(to), func() error {
		_, err := api.Promote(s.t.Context(), wire.Promote{Model: "rasch", Version: version, Stage: to})
		return err
	})
}

func (s *chaosSimulation) readNotes(api *client.Client, version int) {
	_ = s.history.Read(func() (map[string]string, error) {
		v, err := api.Version(s.t.Context(), "rasch", strconv.Itoa(version))
		return map[string]string{fmt.Sprint("notes of version ", version): v.Notes, fmt.Sprint("stage of version ", version): string(v.Stage)}, err
	})
}

func (s *chaosSimulation) sendAttempt(api *client.Client, student, id string) {
	_ = s.history.Append(student, id, func() error {
		_, err := api.SendAttempts(s.t.Context(), "", student, []wire.Attempt{{ID: id, Skill: "1", Correct: true}})
		return err
	})
}

// countAnswers reads a student's number of answers, through the class route if asClass is true and the student route
// otherwise.
func (s *chaosSimulation) countAnswers(api *client.Client, student string, asClass bool) {
	_ = s.history.Count(student, func() (int, error) {
		if !asClass {
			view, err := api.Student(s.t.Context(), "", student)
			return int(view.Answers), err
		}
		class, err := api.Standings(s.t.Context(), "", student)
		if err != nil {
			return 0, err
		}
		return int(class.Students[0].Answers), nil
	})
}

// injectFaults injects faults until chaosTime has passed. Several faults can be active at once.
func (s *chaosSimulation) injectFaults(chance *rand.Rand) {
	for end := time.Now().Add(chaosTime); time.Now().Before(end); {
		id := coordinatorIDs[chance.IntN(len(coordinatorIDs))]
		if leader := s.leaderNow(); leader != "" && chance.IntN(2) == 0 {
			id = leader
		}
		s.faults = append(s.faults, id+" "+s.injectCoordinatorFault(id, chance))
		sleep(time.Duration(chance.IntN(5000)) * time.Millisecond)
	}
}

func (s *chaosSimulation) letClockJump(id string, chance *rand.Rand) time.Duration {
	jump := time.Duration(chance.IntN(12*60)-6*60) * time.Minute
	if chance.IntN(4) == 0 {
		jump *= 1500 // up to a year
	}
	s.machines[id].clock.Store(int64(jump))
	return jump
}

// injectCoordinatorFault injects a random fault into one coordinator and returns its description.
func (s *chaosSimulation) injectCoordinatorFault(id string, chance *rand.Rand) string {
	switch chance.IntN(12) {
	case 0, 1: // the clock jumps forwards or backwards
		return "has a clock that is wrong by " + s.letClockJump(id, chance).String()
	case 2:
		for range 20 {
			s.letClockJump(id, chance)
			sleep(100 * time.Millisecond)
		}
		return "had a clock that jumped all the time"
	case 3, 4: // slow writes
		maxDelay := time.Duration(20+chance.IntN(500)) * time.Millisecond
		s.machines[id].disk.Delay(maxDelay/4, maxDelay)
		return "has a disk that takes up to " + maxDelay.String()
	case 5: // the disk stalls for several seconds
		stall := time.Duration(1000+chance.IntN(7000)) * time.Millisecond
		s.machines[id].disk.Delay(stall, stall)
		sleep(stall)
		s.machines[id].disk.Delay(0, 0)
		return "had a disk that stalled for " + stall.String()
	case 6:
		s.net.Isolate(id)
		sleep(time.Duration(1000+chance.IntN(7000)) * time.Millisecond)
		s.net.Heal(id)
		return "was cut off"
	case 7:
		s.machines[id].disk.Freeze()
		return "has a disk that stalls until the end"
	case 8:
		s.interruptTransfer(id, chance)
		return "was cut off during a transfer of the leadership"
	case 9:
		s.cutPower(chance, id)
		return "had a power cut"
	case 10:
		s.cutPower(chance, coordinatorIDs...)
		return "and all others had a power cut"
	default:
		s.machines[id].disk.Heal()
		s.stopCoordinator(id, false)
		sleep(time.Duration(chance.IntN(4000)) * time.Millisecond)
		s.startCoordinator(id)
		return "was started again"
	}
}

// interruptTransfer isolates a coordinator while the leadership is being transferred to a random coordinator.
func (s *chaosSimulation) interruptTransfer(id string, chance *rand.Rand) {
	api, to := s.client("operator"), coordinatorIDs[chance.IntN(len(coordinatorIDs))]
	var transfer sync.WaitGroup
	transfer.Go(func() {
		ctx, cancel := context.WithTimeout(s.t.Context(), 5*time.Second)
		defer cancel()
		_, _ = api.TransferLeadership(ctx, to) // any outcome is allowed
	})
	sleep(time.Duration(chance.IntN(400)) * time.Millisecond)
	s.net.Isolate(id)
	sleep(time.Duration(500+chance.IntN(4000)) * time.Millisecond)
	s.net.Heal(id)
	transfer.Wait()
}

// cutPower stops coordinators at the same instant, while their disks are slow enough to have unsynced writes.
func (s *chaosSimulation) cutPower(chance *rand.Rand, ids ...string) {
	for _, id := range ids {
		s.machines[id].disk.Delay(50*time.Millisecond, 400*time.Millisecond)
	}
	sleep(time.Duration(500+chance.IntN(1000)) * time.Millisecond)
	for _, id := range ids {
		s.net.Isolate(id)
		s.machines[id].disk.CutPower()
	}
	for _, id := range ids {
		s.stopCoordinator(id, false)
	}
	for _, id := range ids {
		s.machines[id].disk.Heal()
		s.net.Heal(id)
		s.startCoordinator(id)
	}
}
