package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"cohort/bench/proxy"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// Trial is a cluster that runs the same training job repeatedly, each time under a different fault schedule.
type Trial struct {
	*Cluster
	Net        *proxy.Network
	Events     string // path of the job's event file
	lastLeader string // ID of the coordinator that was the leader when the last event for Leader started
}

// coordinators is the number of coordinators in a trial. Three tolerate the loss of one.
const coordinators = 3

// NewTrial writes the job's events and the configuration files into dir, for three coordinators and the given number of
// proxied workers. It starts no node.
func NewTrial(binary, dir string, workers int) (*Trial, error) {
	net := proxy.New()
	c, err := Layout{Coordinators: coordinators, Workers: workers, Net: net, Log: "debug"}.Configure(binary, dir)
	t := &Trial{Cluster: c, Net: net, Events: filepath.Join(dir, "events.csv")}
	if err == nil {
		err = writeEvents(t.Events)
	}
	if err != nil {
		return nil, errors.Join(err, net.Close())
	}
	return t, nil
}

// Close kills all running nodes and stops the proxies.
func (t *Trial) Close() error {
	t.Cluster.Close()
	return t.Net.Close()
}

// Outcome is the result of running a job under a schedule.
type Outcome struct {
	Job
	Took   time.Duration // training time, from the first epoch on
	Hits   []Hit         // the events that occurred during training
	Stalls []Stall       // the stalls that the events caused
	Faults []string      // violated invariants; the caller checks the hash
}

// Hit records when an event was applied or reverted.
type Hit struct {
	At    time.Time
	Event Event
	Undo  bool
}

// Run trains a model on the given number of workers while it executes a schedule.
func (t *Trial) Run(ctx context.Context, m Model, workers int, s Schedule) (o Outcome, err error) {
	id, err := t.Begin(ctx, m, workers)
	if err != nil {
		return o, err
	}
	begin := time.Now()
	over, end := context.WithCancel(ctx)
	defer end()
	book := startLedger(over, t.API)
	played := make(chan error, 1)
	go func() { played <- t.execute(over, s, &o.Hits) }()
	job, err := t.Await(ctx, id, func(Job) bool { return false })
	took := time.Since(begin)
	end()
	err = errors.Join(err, <-played)
	lost, ledgerErr := book.missing(ctx)
	steps, stepsErr := t.Steps(id)
	o.Job = job
	o.Took = took
	o.Stalls = findStalls(steps, o.Hits, workers)
	o.Faults = append(findRepeatedSteps(steps), o.violations(lost)...)
	return o, errors.Join(err, ledgerErr, stepsErr)
}

// violations returns a message for each violated invariant. lost lists the acknowledged writes that are missing. Training
// may repeat one step for each worker that it loses. It may also repeat one step for each network cut, because a cut
// interrupts the allreduce even if no worker is lost.
func (o *Outcome) violations(lost []string) (faults []string) {
	cuts := 0
	for _, h := range o.Hits {
		if k := h.Event.Kind; (k == Cut || k == Reset) && !h.Undo {
			cuts++
		}
	}
	if t := o.Training; t.Twice > t.Losses+cuts {
		faults = append(faults, fmt.Sprintf("%d steps were computed twice, more than %d lost members and %d network cuts can explain", t.Twice, t.Losses, cuts))
	}
	if n := o.Training.Reloads; n > 0 {
		faults = append(faults, fmt.Sprintf("%d members reloaded a checkpoint although they already had the training state", n))
	}
	if len(lost) > 0 {
		faults = append(faults, fmt.Sprintf("acknowledged writes were lost: %v", lost))
	}
	return faults
}

// Begin ensures that exactly the given number of workers run, and submits the job. It returns the job's ID once all of
// them are training.
func (t *Trial) Begin(ctx context.Context, m Model, workers int) (id string, err error) {
	if err := t.setWorkers(ctx, workers); err != nil {
		return "", err
	}
	file := filepath.Join(t.Dir, "job.yaml")
	if err := os.WriteFile(file, fmt.Appendf(nil, jobText, t.Events, m.spec), 0o600); err != nil {
		return "", fmt.Errorf("write job: %w", err)
	}
	if id, err = t.Submit(ctx, file); err != nil {
		return "", err
	}
	_, err = t.Await(ctx, id, func(j Job) bool { return j.Epoch > 0 && len(j.Training.Members) == workers })
	return id, err
}

// execute applies the schedule until ctx is done, and then reverts the faults that are still active.
func (t *Trial) execute(ctx context.Context, s Schedule, hits *[]Hit) error {
	begin := time.Now()
	var faults []error
	done := map[string]bool{}
	for _, next := range s.moments() {
		timer := time.NewTimer(time.Until(begin.Add(next.at)))
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
		}
		name := next.String()
		if ctx.Err() != nil && !done[name] {
			continue // the job is over
		}
		done[name] = !next.undo
		if ctx.Err() == nil {
			*hits = append(*hits, Hit{time.Now(), next.Event, next.undo})
		}
		if err := t.applyEvent(ctx, next.Event, next.undo); err != nil {
			faults = append(faults, fmt.Errorf("%s: %w", name, err))
		}
	}
	return errors.Join(faults...)
}

// setWorkers starts and stops nodes so that all coordinators and exactly the given number of workers run. It waits
// until the cluster reports exactly these workers as ready.
func (t *Trial) setWorkers(ctx context.Context, workers int) error {
	want := map[string]bool{}
	for k := range workers {
		want[WorkerID(k)] = true
	}
	for _, id := range t.IDs() {
		var err error
		switch wanted := id[0] == 'c' || want[id]; {
		case wanted && !t.Runs(id):
			err = t.Start(id)
		case !wanted && t.Runs(id):
			err = t.Terminate(id)
		}
		if err != nil {
			return err
		}
	}
	return poll.Every(pollInterval).Retry(ctx, func() error {
		nodes, err := t.API.Nodes(ctx)
		if err != nil {
			return err
		}
		there := 0
		for _, n := range nodes {
			if n.Status == wire.NodeReady {
				if !want[n.ID] {
					return fmt.Errorf("worker %s should have stopped but is still ready", n.ID)
				}
				there++
			}
		}
		if there < workers {
			return fmt.Errorf("only %d of %d workers are ready", there, workers)
		}
		return nil
	})
}
