package stream

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"

	"cohort/dataplane"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

var errNoLeader = errors.New("stream server: the cluster has no leader yet")

// ensureStreams makes sure that the streams exist with the given number of copies. In a cluster it
// also moves the logs of the time when this server ran alone. Shards are not moved: they are
// published again from the lake. The caller holds configMu.
func (s *Server) ensureStreams(ctx context.Context, replicas int) error {
	if s.replicaCount() == replicas {
		return nil
	}
	leader := s.clusterInfo().Leader
	if s.joined && leader == "" {
		return errNoLeader // a request to the cluster would only time out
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

// firstClusterSeq is the first sequence number of the log stream in a cluster. It is higher than
// any number of a server that ran alone, so that a client that follows a log misses no line when
// the log is moved.
const firstClusterSeq = 1 << 40

// makeStreams creates the streams, or changes their number of copies and their maximum sizes in
// bytes.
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

// makeStream creates a stream, or gives the one that exists another configuration. The server replaces the whole
// configuration, so the metadata are sent again: they say which erasure the stream of shards is later than.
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

// shardConfig returns the configuration of the stream of shards.
func shardConfig(replicas int, size int64) jetstream.StreamConfig {
	return jetstream.StreamConfig{
		Name: dataplane.StreamShards, Subjects: []string{dataplane.ShardSubjects()}, Replicas: replicas,
		MaxBytes: size, MaxAge: shardAge, AllowDirect: true, // any copy may answer a read
	}
}

// findStreams returns an error until the streams exist with the given number of copies. Only the
// member that leads the cluster creates them, because several members at once would disturb one
// another.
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

// moveLogs moves the logs that this server kept while it ran alone to the cluster, if there are
// any. For this it runs a second server on the old folder, which nobody else can connect to, and
// deletes the folder at the end. After a crash or an error, the next call continues.
func (s *Server) moveLogs(ctx context.Context, to *Conn) error {
	old := filepath.Join(s.folder(false), "jetstream")
	if _, err := os.Stat(old); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	alone, err := startServer(s.options(s.folder(false)), debugLogger{s.c.Logger, new(atomic.Bool)})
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

// moveBatch is the number of moved lines after which they are deleted from the old stream. If a
// move is interrupted for minutes, up to this many lines may be in the log twice.
const moveBatch = 1000

// moveLines moves all log lines to another server, oldest first. origin is part of the message ids,
// and keeps apart lines that several servers move.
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
		line.Header.Set(jetstream.MsgIDHeader, fmt.Sprint(origin, "/", m.Sequence)) // a line that is sent twice is stored once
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
