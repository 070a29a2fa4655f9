package demo

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/interruption"
	"cohort/cli/localcluster"
	"cohort/cli/session"
	"cohort/cli/submit"
	"cohort/cli/textfit"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// failoverEpochs is the length of both training runs. It is long enough for the kills on a fast machine. With failoverRate, the
// last epoch is the best, so the final weights depend on every step.
const (
	failoverEpochs = 8
	failoverRate   = 0.0015
)

// checkFailoverFlags rejects the flags that would change the failover demo's job or cluster. The demo can promise its result
// only for that job.
func checkFailoverFlags(c *cli.Context) error {
	if !c.Bool("failover") {
		return nil
	}
	allowed := []string{"failover", "http", "kernels", "once", "stay", "output", "quiet", "no-color"}
	for _, f := range c.Command.Flags {
		if name := f.Names()[0]; c.IsSet(name) && !slices.Contains(allowed, name) {
			return exitcode.Usagef("--failover runs a fixed job on a fixed cluster, so it cannot be combined with --%s or %s",
				name, session.VariableOf(name))
		}
	}
	return nil
}

// failoverSpec turns the demo's job into a short pipeline that trains a DKT model on all workers for a fixed number of epochs.
func failoverSpec(s jobfile.Spec) jobfile.Spec {
	s.Tune = jobfile.DefaultSpec().Tune
	s.CrossValidate.Folds = 0
	s.Train.Epochs = failoverEpochs
	s.Train.Patience = 0
	s.Train.LR = failoverRate
	s.Train.Workers = jobfile.UpTo(len(demoWorkers()))
	s.Train.Workers.Grow = jobfile.GrowAlways // the workers may share a core
	return s
}

// undisturbedSpec returns a job that trains the same model from the same log on one worker. It uses no cached result, and
// registers no version.
func undisturbedSpec(s jobfile.Spec) jobfile.Spec {
	s.Name += "-undisturbed"
	s.Fresh = true
	s.Train.Workers = jobfile.UpTo(1)
	s.Register = jobfile.RegisterSpec{}
	s.Gates = jobfile.GatesSpec{}
	s.Deploy = jobfile.DeploySpec{}
	return s
}

// A failoverDemo kills the Raft leader and a worker during a training run, and shows that the weights are unaffected.
type failoverDemo struct {
	demonstration
	cluster *demoCluster
	outcome failoverOutcome
}

// failoverOutcome is the part of the demo's JSON output that --failover adds.
type failoverOutcome struct {
	KilledLeader string `json:"killed_leader"`
	KilledWorker string `json:"killed_worker"`
	NewLeader    string `json:"new_leader"`
	ElectionMS   int64  `json:"election_ms"`
	// Undisturbed is the second job, which has trained on one worker.
	Undisturbed wire.JobView `json:"undisturbed"`
}

// demoFailover runs the failover demo with its data in dir. No process remains when it returns, even after Ctrl-C. It sets
// the staying flag like demoIn.
func (p *program) demoFailover(ctx context.Context, c *cli.Context, dir string, spec jobfile.Spec, staying *atomic.Bool) error {
	binary, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find the cohort binary: %w", err)
	}
	running, crash := context.WithCancelCause(ctx)
	defer crash(nil)
	processes := localcluster.New(localcluster.Config{Binary: binary, Dir: dir, Kernels: c.String("kernels"), OnCrash: crash})
	defer processes.Close()

	d := &failoverDemo{
		demonstration: demonstration{program: p, model: spec.Register.Model},
		cluster:       &demoCluster{processes: processes, connect: p.Connect, addrs: map[string]string{}},
	}
	err = interruption.RunPromptly(running, func(ctx context.Context) error {
		if err := d.tellStory(ctx, c.String("http"), dir, failoverSpec(spec)); err != nil || !p.keepsRunning(c) {
			return err
		}
		staying.Store(true)
		return d.serveUntilDone(ctx, c.Bool("stay"))
	})
	if ctx.Err() == nil && running.Err() != nil {
		return context.Cause(running)
	}
	return err
}

// say prints a line of the story. With JSON output, the story is a message instead of the command's data.
//
// The story from the kills to the closing link must fit a terminal of 80 by 24, so each line should have at most 80 characters.
func (d *failoverDemo) say(format string, args ...any) {
	const indent = len("1. ")
	line := fmt.Sprintf(format, args...)
	if d.Format == "json" {
		d.Inform("%s", textfit.WrapLine(line, indent, textfit.TerminalWidth(d.Err.W)))
		return
	}
	d.Printf("%s\n", textfit.WrapLine(line, indent, textfit.TerminalWidth(d.Out.W)))
}

// tellStory runs the steps of the demo. addr is the listen address of the web UI.
func (d *failoverDemo) tellStory(ctx context.Context, addr, dir string, spec jobfile.Spec) error {
	if err := d.startCluster(ctx, addr); err != nil {
		return err
	}
	training, err := d.startTraining(ctx, dir, &spec)
	if err != nil {
		return err
	}
	if err := d.killAndRecover(ctx, training); err != nil {
		return err
	}
	disturbed, err := d.finishPipeline(ctx)
	if err != nil {
		return err
	}
	// Raft's leader tries an absent follower only every ten seconds, so the victims rejoin during the second training run.
	d.say("4. Restart %s and %s.", d.outcome.KilledLeader, d.outcome.KilledWorker)
	if err := d.cluster.restart(ctx, d.outcome.KilledLeader, d.outcome.KilledWorker); err != nil {
		return err
	}
	if err := d.trainUndisturbed(ctx, undisturbedSpec(spec), disturbed); err != nil {
		return err
	}
	if err := d.cluster.awaitRejoining(ctx, d.outcome.KilledLeader); err != nil {
		return err
	}
	d.say("6. Query the model. All 3 coordinators and 3 workers are healthy again.")
	if err := d.serve(ctx, true); err != nil || d.Format != "json" {
		return err
	}
	return d.PrintJSON(demoOutput{JobView: disturbed, URL: d.url, Version: d.version, Asked: d.asked, Failover: &d.outcome})
}

func (d *failoverDemo) startCluster(ctx context.Context, addr string) error {
	d.say("1. Start 3 coordinators and 3 workers as separate processes on 127.0.0.1.")
	if err := d.cluster.start(ctx, addr); err != nil {
		return err
	}
	d.api = d.cluster.api
	d.url = "http://" + d.cluster.addrs[demoFront]
	d.say("   The web UI is at %s.", d.url)
	return nil
}

// startTraining submits the pipeline, and returns its job once all workers train. It adds the simulated log to spec.
func (d *failoverDemo) startTraining(ctx context.Context, dir string, spec *jobfile.Spec) (j wire.JobView, err error) {
	stats, err := simulateStudents(ctx, dir, spec)
	if err != nil {
		return j, err
	}
	d.say("2. Train a DKT model on %s answers of %s simulated students.",
		humanize.GroupDigits(stats.Answers), humanize.GroupDigits(stats.Students))
	if d.job, err = d.submitSilently(ctx, *spec); err != nil {
		return j, err
	}
	j, err = d.cluster.awaitJob(ctx, d.job, isReadyForKills)
	if err != nil {
		return j, err
	}
	d.hasLanes = true
	d.say("   The pipeline has extracted, validated and sharded the answers.")
	d.say("   %s share each batch, and sum their gradients with an allreduce.", joinNames(activeWorkers(j)))
	return j, nil
}

// killAndRecover kills the leader and a worker, and waits until the training run has recovered. before is its job.
func (d *failoverDemo) killAndRecover(ctx context.Context, before wire.JobView) error {
	leader, err := d.cluster.findKillableLeader(ctx)
	if err != nil {
		return err
	}
	killed := time.Now()
	if err := d.cluster.processes.Kill(leader, demoVictim); err != nil {
		return err
	}
	d.outcome.KilledLeader = leader
	d.outcome.KilledWorker = demoVictim
	d.say("3. Kill the Raft leader %s and the worker %s with SIGKILL, during the training.", leader, demoVictim)

	if d.outcome.NewLeader, err = d.cluster.awaitLeaderOtherThan(ctx, leader); err != nil {
		return err
	}
	d.outcome.ElectionMS = time.Since(killed).Milliseconds()
	d.say("   %s is the new leader after %.1f s.", d.outcome.NewLeader, float64(d.outcome.ElectionMS)/1000)

	after, err := d.cluster.awaitJob(ctx, d.job, func(j wire.JobView) (bool, error) { return hasRecovered(before, j, demoVictim) })
	if err != nil {
		return err
	}
	d.say("   %s", describeResumption(before.Training, after.Training))
	return nil
}

// finishPipeline waits until the disturbed job has deployed its model, and returns the job.
func (d *failoverDemo) finishPipeline(ctx context.Context) (wire.JobView, error) {
	j, r, err := d.awaitResult(ctx, d.job)
	if err != nil {
		return j, err
	}
	if err := checkDisturbedResult(r); err != nil {
		return j, err
	}
	for _, w := range j.Training.Workers {
		d.say("     %s", describeSteps(w))
	}
	d.say("   The model is deployed. Its test AUC is %.3f (logistic regression: %.3f).", r.Test.AUC, r.Baselines["logistic"].AUC)
	return j, nil
}

// trainUndisturbed runs the second job, and compares its weights with those of the disturbed job.
func (d *failoverDemo) trainUndisturbed(ctx context.Context, spec jobfile.Spec, disturbed wire.JobView) error {
	d.say("5. Train again from scratch on 1 worker, without faults or cached results.")
	id, err := d.submitSilently(ctx, spec)
	if err != nil {
		return err
	}
	undisturbed, second, err := d.awaitResult(ctx, id)
	if err != nil {
		return err
	}
	d.outcome.Undisturbed = undisturbed
	if err := checkTrainedAlone(undisturbed, lastStepOf(disturbed)); err != nil {
		return err
	}
	first := disturbed.Result.Decode()
	d.say("   The weights from 3 workers with kills, and from 1 worker without faults:")
	d.say("     sha256:%s", first.Weights)
	d.say("     sha256:%s", second.Weights)
	if err := checkSameWeights(first.Weights, second.Weights); err != nil {
		return err
	}
	d.say("   The hashes match: neither the kills nor the worker count changed the model.")
	return nil
}

// submitSilently submits a job without the messages about its upload.
func (d *failoverDemo) submitSilently(ctx context.Context, spec jobfile.Spec) (id string, err error) {
	silent := &session.Session{Out: d.Out, Err: d.Err, Env: d.Env, Quiet: true}
	return submit.Submit(ctx, silent, d.api, withSharedHistory(spec), "")
}

// awaitResult waits for a job to end, and returns an error unless it has succeeded.
func (d *failoverDemo) awaitResult(ctx context.Context, id string) (wire.JobView, wire.JobResult, error) {
	j, err := d.cluster.awaitJob(ctx, id, func(j wire.JobView) (bool, error) { return j.Status == wire.Done, nil })
	return j, j.Result.Decode(), err
}

// joinNames returns a list such as "a, b and c".
func joinNames(names []string) string {
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " and " + names[last]
}
