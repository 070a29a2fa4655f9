package stream

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"

	"cohort/dataplane"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go/jetstream"
)

// keyErased is the key of an erasure's number in the metadata of the stream of shards.
const keyErased = "cohort-erased"

// EraseShards deletes all shards that were published before an erasure, and returns nil once nothing of them is
// left on this server's disk. It replaces the stream by an empty one: if its messages alone were deleted, the
// members of a cluster would keep them in the log by which they replicate the stream. The first caller
// does it for all members. Erasures have ascending numbers. After an error the caller calls again.
func (s *Server) EraseShards(ctx context.Context, erasure uint64) error {
	s.configMu.Lock()
	defer s.configMu.Unlock()
	replicas := s.replicaCount()
	if replicas == 0 {
		return errNotRunning
	}
	conn, err := s.Connect(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	size, _ := s.streamSizes()
	config := shardConfig(replicas, size)
	config.Metadata = map[string]string{keyErased: strconv.FormatUint(erasure, 10)}
	if err := conn.replaceStream(ctx, config, erasure); err != nil {
		return fmt.Errorf("erase shards: %w", err)
	}
	return s.checkErased(erasure)
}

// replaceStream replaces a stream that has not been replaced since an erasure.
func (c *Conn) replaceStream(ctx context.Context, by jetstream.StreamConfig, erasure uint64) error {
	ctx, cancel := context.WithTimeout(ctx, streamTimeout)
	defer cancel()
	old, err := c.js.Stream(ctx, by.Name)
	if err == nil && erasureOf(old.CachedInfo().Config.Metadata) >= erasure {
		return nil
	}
	if err == nil {
		err = c.js.DeleteStream(ctx, by.Name)
	}
	if err != nil && !errors.Is(err, jetstream.ErrStreamNotFound) {
		return err
	}
	_, err = c.js.CreateStream(ctx, by)
	return err
}

func erasureOf(metadata map[string]string) uint64 {
	number, _ := strconv.ParseUint(metadata[keyErased], 10, 64) // 0 for a stream that was never replaced
	return number
}

// checkErased returns an error as long as this server has the stream of shards as it was before an erasure, or
// files of streams that it has deleted.
func (s *Server) checkErased(erasure uint64) error {
	running := s.running()
	if running == nil {
		return errNotRunning
	}
	info, err := running.Jsz(&server.JSzOptions{Accounts: true, Streams: true, Config: true, RaftGroups: true})
	if err != nil {
		return fmt.Errorf("erase shards: %w", err)
	}
	groups := map[string]bool{}
	for _, account := range info.AccountDetails {
		for _, stream := range account.Streams {
			groups[stream.RaftGroup] = true
			if stream.Name == dataplane.StreamShards && (stream.Config == nil || erasureOf(stream.Config.Metadata) < erasure) {
				return errors.New("erase shards: this server has not caught up with the others yet")
			}
		}
	}
	files := filepath.Join(s.folder(s.joined), "jetstream", "*")
	deleted, err1 := filepath.Glob(filepath.Join(files, "streams", ".*")) // renamed before they are deleted
	logs, err2 := filepath.Glob(filepath.Join(files, "_js_", "S-*"))      // of the replication of streams
	for _, dir := range logs {
		if !groups[filepath.Base(dir)] {
			deleted = append(deleted, dir)
		}
	}
	if len(deleted) > 0 {
		return fmt.Errorf("erase shards: %s belongs to a deleted stream; if this error persists, stop this coordinator and remove that path", deleted[0])
	}
	return errors.Join(err1, err2)
}
