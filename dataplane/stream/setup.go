package stream

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"cohort/dataplane"
)

var errNoLeader = errors.New("stream server: the cluster has no leader yet")

// ensureStreams ensures that the streams exist with the given replication factor. In a cluster, it also moves the logs
// that this server stored while it was standalone. Shards are not moved, because they are republished from the lake.
// The caller holds configMu.
func (s *Server) ensureStreams(ctx context.Context, replicas int) error {
	if s.replicaCount() == replicas {
		return nil
	}
	leader := s.clusterInfo().Leader
	if s.joined && leader == "" {
		return errNoLeader // fail now, because a request to the cluster would only time out
	}
	conn, err := s.Connect(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	if s.joined && leader != s.c.Name {
		err = conn.findStreams(ctx, replicas)
	} else {
		shards, logs := s.streamSizes()
		err = conn.makeStreams(ctx, replicas, s.joined, shards, logs)
	}
	if err != nil {
		return err
	}
	if s.joined {
		if err := s.moveLogs(ctx, conn); err != nil {
			return fmt.Errorf("cannot move the local logs to the cluster: %w", err)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replicas = replicas
	return nil
}

// firstClusterSeq is the first sequence number of the log stream in a cluster. It is higher than any sequence number of
// a standalone server, so that a client that follows a log misses no line when the log is moved.
const firstClusterSeq = 1 << 40

// makeStreams creates the streams, or updates their replication factor and their maximum sizes in bytes.
func (c *Conn) makeStreams(ctx context.Context, replicas int, joined bool, shardSize, logSize int64) error {
	ctx, cancel := context.WithTimeout(ctx, streamTimeout)
	defer cancel()
	logs := jetstream.StreamConfig{
		Name: dataplane.StreamLogs, Subjects: []string{dataplane.LogSubjects()}, Replicas: replicas,
		MaxBytes: logSize, MaxAge: logAge, MaxMsgsPerSubject: logLines,
	}
	if joined {
		logs.FirstSeq = firstClusterSeq
	}
	for _, s := range []jetstream.StreamConfig{shardConfig(replicas, shardSize), logs} {
		if err := c.makeStream(ctx, s); err != nil {
			return fmt.Errorf("make stream %s: %w", s.Name, err)
		}
	}
	return nil
}

// makeStream creates a stream or updates its configuration. An update replaces the whole configuration, so makeStream
// copies the existing metadata, which records the last erasure.
func (c *Conn) makeStream(ctx context.Context, config jetstream.StreamConfig) error {
	old, err := c.js.Stream(ctx, config.Name)
	if err != nil && !errors.Is(err, jetstream.ErrStreamNotFound) {
		return err
	}
	if err == nil {
		config.Metadata = old.CachedInfo().Config.Metadata
	}
	_, err = c.js.CreateOrUpdateStream(ctx, config)
	return err
}

// shardConfig returns the configuration of the shard stream.
func shardConfig(replicas int, size int64) jetstream.StreamConfig {
	return jetstream.StreamConfig{
		Name: dataplane.StreamShards, Subjects: []string{dataplane.ShardSubjects()}, Replicas: replicas,
		MaxBytes: size, MaxAge: shardAge, AllowDirect: true, // any replica may serve a read
	}
}

// findStreams returns an error until the streams exist with the given replication factor. Only the cluster's leader
// creates them, because concurrent updates from several members would conflict.
func (c *Conn) findStreams(ctx context.Context, replicas int) error {
	for _, name := range []string{dataplane.StreamShards, dataplane.StreamLogs} {
		s, err := c.js.Stream(ctx, name)
		if err != nil {
			return fmt.Errorf("find stream %s: %w", name, err)
		}
		if have := s.CachedInfo().Config.Replicas; have != replicas {
			return fmt.Errorf("stream %s is not ready: it has %d copies, but needs %d", name, have, replicas)
		}
	}
	return nil
}

// moveLogs moves any logs that this server stored while it was standalone into the cluster. It runs a private second
// server on the old directory, and deletes the directory at the end. After a crash or an error, the next call resumes
// the move.
func (s *Server) moveLogs(ctx context.Context, to *Conn) error {
	old := filepath.Join(s.dir(false), "jetstream")
	if _, err := os.Stat(old); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	alone, err := startServer(s.options(s.dir(false)), debugLogger{s.c.Logger, new(atomic.Bool)})
	if err != nil {
		return err
	}
	defer stopServer(alone)
	from, err := connectNATS("", s.c.Logger, nats.InProcessServer(alone))
	if err != nil {
		return err
	}
	defer from.Close()
	if err := from.moveLines(ctx, to, s.c.Name); err != nil {
		return err
	}
	stopServer(alone)
	return os.RemoveAll(old)
}

// moveBatch is the number of lines that are moved before they are purged from the old stream. If a move is interrupted
// for longer than JetStream's deduplication window, up to this many lines may be duplicated.
const moveBatch = 1000

// moveLines moves all log lines to another server, oldest first. origin is this server's name. It is part of each
// message ID, so that lines from different servers are not mistaken for duplicates.
func (c *Conn) moveLines(ctx context.Context, to *Conn, origin string) error {
	for m, err := range c.messages(ctx, dataplane.StreamLogs, dataplane.LogSubjects(), 1) {
		if errors.Is(err, jetstream.ErrStreamNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		line := &nats.Msg{Subject: m.Subject, Header: m.Header, Data: m.Data}
		line.Header.Set(headerTime, strconv.FormatInt(m.Time.UnixMilli(), 10))
		line.Header.Set(jetstream.MsgIDHeader, fmt.Sprint(origin, "/", m.Sequence)) // lets JetStream deduplicate retries
		if err := to.publish(ctx, line); err != nil {
			return err
		}
		if m.Sequence%moveBatch == 0 {
			if err := c.purge(ctx, dataplane.StreamLogs, jetstream.WithPurgeSequence(m.Sequence+1)); err != nil {
				return err
			}
		}
	}
	return nil
}
