package monitor

import (
	"context"
	"fmt"
	"io"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// countingBlobs counts the reads of each blob.
type countingBlobs struct {
	lake.Blobs
	reads map[string]int
}

func (b countingBlobs) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	b.reads[hash]++
	return b.Blobs.Get(ctx, hash)
}

// deployCourse adds a model with traffic that has the name of its course.
func (c *cluster) deployCourse(name string) {
	c.t.Helper()
	c.restoreWith(map[string]any{
		"versions":    wire.ModelVersion{Model: name, Version: 1, Weights: c.weights(), CourseSettings: wire.CourseSettings{Course: name}},
		"deployments": wire.Deployment{Model: name, Routes: []wire.Route{{Version: 1, Percent: 100}}, Jobs: map[int]string{1: name}},
	})
	c.begin(c.t.Context(), c.State.Read(), name, 1)
}

func TestLearnRound_DecodesASegmentOnceForAllCourses(t *testing.T) {
	t.Parallel()
	const courses, perCourse = 12, 5
	c := newCluster(t)
	for k := range courses {
		c.deployCourse(fmt.Sprint("course", k))
	}
	for k, a := range drawAnswers(courses*perCourse, 3) {
		a.Course = fmt.Sprint("course", k%courses)
		a.Model = a.Course
		c.answer(a)
		if k%20 == 19 {
			c.seal()
		}
	}
	blobs := countingBlobs{Blobs: c.Blobs, reads: map[string]int{}}
	c.Blobs = blobs
	changed := c.State.Changed()

	if got, want := c.learnRound(t.Context()), courses*pausePerUpdate; got != want {
		t.Errorf("the next round starts after %v, want %v", got, want)
	}

	v := c.State.Read()
	for _, segment := range v.AttemptSegments(0) {
		if got := blobs.reads[segment.Hash]; got != 1 {
			t.Errorf("segment %d was read %d times, want once", segment.First, got)
		}
	}
	for k := range courses {
		if sums, _ := v.ItemSums(fmt.Sprint("course", k), 1); sums.Counted != courses*perCourse {
			t.Errorf("course %d is counted up to attempt %d, want %d", k, sums.Counted, courses*perCourse)
		}
	}
	if c.State.Changed() != changed {
		t.Error("storing item sums woke the scheduler, which then visits every course")
	}
}
