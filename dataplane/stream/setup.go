package stream

import (
	"context"
	"errors"
	"fmt"
	"maps"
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
	if err := c.makeStream(ctx, shardConfig(replicas, shardSize)); err != nil {
		return fmt.Errorf("make the shard stream: %w", err)
	}
	if err := c.makeLogStreams(ctx, replicas, joined, logSize); err != nil {
		return fmt.Errorf("make the log streams: %w", err)
	}
	return nil
}

// makeLogStreams creates or updates the log stream. If an erasure has created the archive, it updates the archive too, and a new
// log stream continues the archive's sequence numbers.
func (c *Conn) makeLogStreams(ctx context.Context, replicas int, joined bool, logSize int64) error {
	logs := jetstream.StreamConfig{
		Name: dataplane.StreamLogs, Subjects: []string{dataplane.LogSubjects()}, Replicas: replicas,
		MaxBytes: logSize, MaxAge: logAge, MaxMsgsPerSubject: logLines,
	}
	if joined {
		logs.FirstSeq = firstClusterSeq
	}
	archive, err := c.configOf(ctx, streamArchive)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return c.makeStream(ctx, logs)
	}
	if err != nil {
		return err
	}
	first, _ := strconv.ParseUint(archive.Metadata[keyFirstSeq], 10, 64) // 0 until the log stream is first replaced
	logs.FirstSeq = max(logs.FirstSeq, first)
	logs.Metadata = archive.Metadata
	if err := c.makeStream(ctx, archiveConfig(replicas, logSize)); err != nil {
		return err
	}
	return c.makeStream(ctx, logs)
}

// configOf returns the current configuration of a stream.
func (c *Conn) configOf(ctx context.Context, name string) (jetstream.StreamConfig, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	s, err := c.js.Stream(ctx, name)
	if err != nil {
		return jetstream.StreamConfig{}, err
	}
	return s.CachedInfo().Config, nil
}

// setMetadata replaces the metadata of a stream.
func (c *Conn) setMetadata(ctx context.Context, name string, metadata map[string]string) error {
	config, err := c.configOf(ctx, name)
	if err != nil {
		return err
	}
	config.Metadata = metadata
	_, err = c.js.UpdateStream(ctx, config)
	return err
}

// makeStream creates a stream or updates its configuration. An update replaces the whole configuration, so makeStream
// copies the existing metadata and first sequence number, which the last erasure has set.
func (c *Conn) makeStream(ctx context.Context, config jetstream.StreamConfig) error {
	old, err := c.js.Stream(ctx, config.Name)
	if err != nil && !errors.Is(err, jetstream.ErrStreamNotFound) {
		return err
	}
	if err == nil {
		config.Metadata = old.CachedInfo().Config.Metadata
		config.FirstSeq = old.CachedInfo().Config.FirstSeq
	}
	if _, err = c.js.CreateOrUpdateStream(ctx, config); err != nil {
		c.flushRequests()
	}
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

// standaloneFiles returns the directory in which NATS keeps the streams of a standalone server.
func (s *Server) standaloneFiles() string { return filepath.Join(s.dir(false), "jetstream") }

// IsMovingLogs reports whether the server has joined a cluster that may still lack some lines from its standalone time.
func (s *Server) IsMovingLogs() bool {
	_, clusterErr := os.Stat(s.dir(true)) // s.joined would need configMu, which the move holds
	_, standaloneErr := os.Stat(s.standaloneFiles())
	return clusterErr == nil && standaloneErr == nil
}

// moveLogs moves any logs that this server stored while it was standalone into the cluster. It runs a private second
// server on the old directory, and deletes the directory at the end. After a crash or an error, the next call resumes
// the move.
func (s *Server) moveLogs(ctx context.Context, to *Conn) error {
	old := s.standaloneFiles()
	if _, err := os.Stat(old); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	alone, err := startServer(s.options(s.dir(false)), debugLogger{s.c.Logger, new(atomic.Bool)})
	if err != nil {
		return err
	}
	defer stopServer(alone, s.c.Logger)
	from, err := connectNATS("", s.c.Logger, nats.InProcessServer(alone))
	if err != nil {
		return err
	}
	defer from.Close()
	if err := from.moveArchive(ctx, to, s.c.Name); err != nil {
		return err
	}
	if err := from.moveMessages(ctx, to, dataplane.StreamLogs, s.c.Name); err != nil {
		return err
	}
	stopServer(alone, s.c.Logger)
	return os.RemoveAll(old)
}

// moveArchive moves the archive, if there is one, to another server. It also copies the number of the log stream's last erasure, so
// that the erasure is not repeated.
func (c *Conn) moveArchive(ctx context.Context, to *Conn, origin string) error {
	last, err := c.configOf(ctx, streamArchive)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	logs, err := c.configOf(ctx, dataplane.StreamLogs)
	if err == nil {
		last = logs // the archive also records an erasure that was interrupted before the replacement
	} else if !errors.Is(err, jetstream.ErrStreamNotFound) {
		return err
	}
	target, err := to.configOf(ctx, dataplane.StreamLogs)
	if err != nil {
		return err
	}
	if err := to.makeStream(ctx, archiveConfig(target.Replicas, target.MaxBytes)); err != nil {
		return err
	}
	if err := c.moveMessages(ctx, to, streamArchive, origin); err != nil {
		return err
	}
	return to.setMetadata(ctx, dataplane.StreamLogs, last.Metadata)
}

// moveBatch is the number of lines that are moved before they are purged from the old stream. If a move is interrupted
// for longer than JetStream's deduplication window, up to this many lines may be duplicated.
const moveBatch = 1000

// moveMessages moves a stream's messages to another server, oldest first. origin is this server's name. It is part of each
// message ID, so that lines from different servers are not mistaken for duplicates.
func (c *Conn) moveMessages(ctx context.Context, to *Conn, name, origin string) error {
	for m, err := range c.messages(ctx, name, ">", 1) {
		if errors.Is(err, jetstream.ErrStreamNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		line := &nats.Msg{Subject: m.Subject, Header: nats.Header{}, Data: m.Data}
		maps.Copy(line.Header, m.Header)
		line.Header.Set(headerTime, strconv.FormatInt(m.Time.UnixMilli(), 10))
		line.Header.Set(jetstream.MsgIDHeader, fmt.Sprint(origin, "/", m.Sequence)) // lets JetStream deduplicate retries
		if err := to.publish(ctx, line); err != nil {
			return err
		}
		if m.Sequence%moveBatch == 0 {
			if err := c.purge(ctx, name, jetstream.WithPurgeSequence(m.Sequence+1)); err != nil {
				return err
			}
		}
	}
	return nil
}
