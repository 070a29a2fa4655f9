package stream

import (
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go/jetstream"

	"cohort/dataplane"
)

// HasShard reports whether the stream holds exactly count messages for a shard. A shard set is named by its content
// hash, so a shard that is present need not be published again.
func (c *Conn) HasShard(ctx context.Context, set string, shard, count int) (bool, error) {
	subject := dataplane.ShardSubject(set, shard)
	held, err := c.countMessages(ctx, dataplane.StreamShards, subject)
	return err == nil && held[subject] == uint64(count), err
}

// countMessages returns how many messages a stream has on each subject that matches a pattern.
func (c *Conn) countMessages(ctx context.Context, stream, pattern string) (map[string]uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	s, err := c.js.Stream(ctx, stream)
	if err != nil {
		return nil, fmt.Errorf("find stream %s: %w", stream, err)
	}
	info, err := s.Info(ctx, jetstream.WithSubjectFilter(pattern))
	if err != nil {
		return nil, fmt.Errorf("count messages of %s: %w", stream, err)
	}
	return info.State.Subjects, nil
}

// DeleteLogs deletes the logs of every job that is not in the list returned by the jobs callback. It calls the callback
// after listing the logs, so that a job that starts in between keeps its logs.
func (c *Conn) DeleteLogs(ctx context.Context, jobs func() []string) error {
	orphans, err := c.findOrphans(ctx, dataplane.StreamLogs, "", jobs)
	if err != nil {
		return err
	}
	for ofJob := range orphans {
		if err := c.purge(ctx, dataplane.StreamLogs, jetstream.WithPurgeSubject(ofJob)); err != nil {
			return err
		}
	}
	orphans, err = c.findOrphans(ctx, streamArchive, archivePrefix, jobs)
	if err != nil && !errors.Is(err, jetstream.ErrStreamNotFound) {
		return err
	}
	for ofJob := range orphans {
		if err := c.purge(ctx, streamArchive, jetstream.WithPurgeSubject(ofJob)); err != nil {
			return err
		}
	}
	return nil
}

// findOrphans returns the subject patterns of the deleted jobs in a stream. prefix precedes the subjects of logs in that stream.
func (c *Conn) findOrphans(ctx context.Context, stream, prefix string, jobs func() []string) (map[string]bool, error) {
	held, err := c.countMessages(ctx, stream, prefix+dataplane.LogSubjects())
	if err != nil {
		return nil, err
	}
	orphans := map[string]bool{}
	for subject := range held {
		orphans[jobPatternOf(subject)] = true
	}
	for _, job := range jobs() {
		delete(orphans, prefix+dataplane.JobLogSubject(job))
	}
	return orphans, nil
}
