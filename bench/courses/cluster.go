package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"cohort/bench/chaos"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/crontest"
)

const (
	coordinator = "c1"
	workers     = 2
)

// courseFile is a course's job file. Its arguments are the name, and the hour of the nightly run.
const courseFile = `name: %[1]s
kind: pipeline
course: %[1]s
schedule: "0 %[2]d * * *"
source: {kind: attempts}
model: {kind: rekt}
register: {model: %[1]s, promote: true, starter: true}
deploy: {replicas: 1}
`

// cluster is a cluster of real processes that serves the starter model for each of its courses.
type cluster struct {
	*chaos.Cluster
	courses int
}

// courseName returns the name of the k-th course and of its model. The names sort by k.
func courseName(k int) string { return fmt.Sprintf("course-%05d", k) }

// startCluster starts a cluster in a temporary directory, and waits until all its courses are serving.
func startCluster(ctx context.Context, binary string, courses int) (*cluster, error) {
	dir, err := os.MkdirTemp("", "cohort-courses-")
	if err != nil {
		return nil, err
	}
	nodes, err := chaos.Layout{Coordinators: 1, Workers: workers, Cores: 4}.Configure(binary, dir) //nolint:contextcheck // finding free ports does not block
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	nodes.Env = []string{"HOME=" + dir} // the nodes must not inherit settings such as GOGC
	c := &cluster{Cluster: nodes, courses: courses}
	err = c.startNodes(ctx)
	if err == nil {
		err = c.deployCourses(ctx)
	}
	if err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

func (c *cluster) close() {
	c.Close()
	c.API.Close()
	_ = os.RemoveAll(c.Dir) // a leftover temporary directory does not affect the results
}

func (c *cluster) startNodes(ctx context.Context) error {
	if err := c.Start(c.IDs()...); err != nil {
		return err
	}
	return c.PollUntil(ctx, "the workers", func() (bool, error) {
		nodes, _ := c.API.Nodes(ctx) // an error means that there is no leader yet
		return len(nodes) == workers, nil
	})
}

// deployCourses submits the job file of each course, and waits for the jobs.
func (c *cluster) deployCourses(ctx context.Context) error {
	hour := crontest.DistantHour() // no scheduled run starts during the measurement
	var jobs []string
	for k := range c.courses {
		reply, err := c.API.Submit(ctx, fmt.Sprintf(courseFile, courseName(k), hour))
		if err != nil {
			return fmt.Errorf("submit %s: %w", courseName(k), err)
		}
		jobs = append(jobs, reply.ID)
	}
	for _, id := range jobs {
		if err := c.awaitJob(ctx, id); err != nil {
			return err
		}
	}
	return nil
}

func (c *cluster) awaitJob(ctx context.Context, id string) error {
	return c.PollUntil(ctx, "job "+id, func() (bool, error) {
		job, _, err := c.API.Job(ctx, id, 0, 0)
		if job.Status == wire.Failed {
			return false, errors.New(job.Reason)
		}
		return job.Status == wire.Done, err
	})
}
