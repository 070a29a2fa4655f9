package chaos

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// Job holds the fields of a job's status that the scenarios use.
type Job struct {
	ID       string
	Status   wire.Status
	Reason   string
	Epoch    int
	Hash     string // hash of the weights; empty until the job is done
	Training wire.TrainingView
}

// Command runs a client command against the cluster and returns its standard output.
func (c *Cluster) Command(ctx context.Context, args ...string) (string, error) {
	return c.Run(ctx, append(args, "--addr", strings.Join(c.Addrs, ","))...)
}

// Run runs the binary with args, without adding --addr, and returns its standard output.
func (c *Cluster) Run(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, c.Binary, args...)
	var out, stderr bytes.Buffer
	cmd.Stdout = &out
	cmd.Stderr = &stderr
	if err := cmd.Run(); err != nil {
		return out.String(), fmt.Errorf("cohort %s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(stderr.String()))
	}
	return out.String(), nil
}

// Submit submits a job file and returns the job's ID without waiting for the job.
func (c *Cluster) Submit(ctx context.Context, file string) (string, error) {
	out, err := c.Command(ctx, "job", "run", "-detach", "-o", "json", file)
	if err != nil {
		return "", err
	}
	var reply wire.SubmitReply
	if err := json.Unmarshal([]byte(out), &reply); err != nil {
		return "", fmt.Errorf("decode the output %q of the job submission: %w", out, err)
	}
	return reply.ID, nil
}

// Status returns the current status of a job.
func (c *Cluster) Status(ctx context.Context, id string) (Job, error) {
	view, _, err := c.API.Job(ctx, id, 0, 0)
	if err != nil {
		return Job{}, err
	}
	job := Job{ID: id, Status: view.Status, Reason: view.Reason, Epoch: view.Epoch, Hash: view.Result.Decode().Weights}
	if view.Training != nil {
		job.Training = *view.Training
	}
	return job, nil
}

// Await polls a job until done returns true, the job ends or ctx is done. Faults make single polls fail, so Await
// ignores their errors. If ctx is done, it reports the last poll's error.
func (c *Cluster) Await(ctx context.Context, id string, done func(Job) bool) (Job, error) {
	var job Job
	err := poll.Every(pollInterval).Retry(ctx, func() (err error) {
		job, err = c.Status(ctx, id)
		if err == nil && (job.Status.Final() || done(job)) {
			return nil
		}
		return errors.Join(fmt.Errorf("the status of job %s is still %s (%s)", id, job.Status, job.Reason), err)
	})
	return job, err
}
