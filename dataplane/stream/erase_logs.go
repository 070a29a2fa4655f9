package stream

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"

	"github.com/nats-io/nats.go/jetstream"

	"cohort/dataplane"
)

// keyFirstSeq is the metadata key under which the archive records the first sequence number of the log stream's replacement.
const keyFirstSeq = "cohort-first-seq"

// allLogUsers is the capacity of Conn.logUsers.
const allLogUsers = math.MaxInt64

// EraseLogs replaces the log stream for all members, unless that was already done for this erasure; see EraseShards. The lines
// that the filter keeps remain readable under their sequence numbers. The caller must retry after an error.
//
// Only the member that appends lines may call it, with the connection of its Appender. Lines that arrive through another
// connection during the replacement are lost.
func (s *Server) EraseLogs(ctx context.Context, c *Conn, erasure uint64, filter LogFilter) error {
	logs, err := s.openLogs(ctx, c)
	if err != nil {
		return err
	}
	config := logs.CachedInfo().Config
	if erasureOf(config.Metadata) >= erasure {
		return nil
	}
	_, size := s.streamSizes()
	if err := c.makeStream(ctx, archiveConfig(config.Replicas, size)); err != nil {
		return fmt.Errorf("make the log archive: %w", err)
	}
	a := &archiver{conn: c, logs: logs, filter: filter}
	if err := a.copyAll(ctx); err != nil {
		return fmt.Errorf("archive the logs: %w", err)
	}
	if err := s.replaceLogs(ctx, a, erasure); err != nil {
		return fmt.Errorf("replace the log stream: %w", err)
	}
	return nil
}

// replaceLogs makes the connection's readers and writers wait, archives the newest lines and replaces the log stream.
func (s *Server) replaceLogs(ctx context.Context, a *archiver, erasure uint64) error {
	s.configMu.Lock()
	defer s.configMu.Unlock()
	if err := a.conn.logUsers.Acquire(ctx, allLogUsers); err != nil {
		return err
	}
	defer a.conn.logUsers.Release(allLogUsers)
	config, err := a.conn.configOf(ctx, dataplane.StreamLogs)
	if err != nil {
		return err
	}
	if config.FirstSeq != a.logs.CachedInfo().Config.FirstSeq {
		return errors.New("the stream was moved or replaced while its lines were archived")
	}
	if err := a.copyNewer(ctx); err != nil {
		return err
	}
	config.FirstSeq = max(config.FirstSeq, a.through+1)
	config.Metadata = map[string]string{keyErased: strconv.FormatUint(erasure, 10), keyFirstSeq: strconv.FormatUint(config.FirstSeq, 10)}
	if err := a.conn.setMetadata(ctx, streamArchive, config.Metadata); err != nil {
		return err
	}
	return a.conn.replaceStream(ctx, config, erasure)
}

// CheckLogsErased returns nil once no trace of the log stream from before an erasure is left on this server's disk.
func (s *Server) CheckLogsErased(ctx context.Context, c *Conn, erasure uint64) error {
	logs, err := s.openLogs(ctx, c)
	if err != nil {
		return err
	}
	if erasureOf(logs.CachedInfo().Config.Metadata) < erasure {
		return errors.New("the leader has not yet deleted the private lines of the job logs")
	}
	s.configMu.Lock()
	defer s.configMu.Unlock()
	return s.checkErased(dataplane.StreamLogs, erasure)
}

// openLogs returns the log stream. It creates the stream if a replacement was interrupted after the deletion.
func (s *Server) openLogs(ctx context.Context, c *Conn) (jetstream.Stream, error) {
	s.configMu.Lock()
	defer s.configMu.Unlock()
	if !s.Ready() {
		return nil, errNotRunning
	}
	logs, err := c.js.Stream(ctx, dataplane.StreamLogs)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		_, size := s.streamSizes()
		if err := c.makeLogStreams(ctx, s.replicaCount(), s.joined, size); err != nil {
			return nil, fmt.Errorf("make the log streams: %w", err)
		}
		logs, err = c.js.Stream(ctx, dataplane.StreamLogs)
	}
	if err != nil {
		return nil, fmt.Errorf("find the log stream: %w", err)
	}
	return logs, nil
}
