package stream

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go/jetstream"

	"cohort/dataplane"
)

// keyErased is the metadata key under which a stream records the number of its last erasure.
const keyErased = "cohort-erased"

// EraseShards deletes all shards that were published before a student erasure. The argument erasure is that erasure's
// number, which must increase from one erasure to the next. EraseShards returns nil once no trace of the shards is left
// on this server's disk. The caller must retry after an error.
//
// It replaces the stream with an empty one, because purged messages would remain in the stream's Raft log. The first
// member to call it replaces the stream for all members.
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
	return s.checkErased(dataplane.StreamShards, erasure)
}

// replaceStream deletes and recreates a stream, unless it has already been replaced for this erasure or a later one.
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
	if _, err = c.js.CreateStream(ctx, by); err != nil {
		c.flushRequests()
	}
	return err
}

func erasureOf(metadata map[string]string) uint64 {
	number, _ := strconv.ParseUint(metadata[keyErased], 10, 64) // 0 for a stream that was never replaced
	return number
}

// checkErased returns an error while this server still has the named stream from before the erasure, or files of
// deleted streams. The caller holds configMu.
func (s *Server) checkErased(name string, erasure uint64) error {
	running := s.running()
	if running == nil {
		return errNotRunning
	}
	info, err := running.Jsz(&server.JSzOptions{Accounts: true, Streams: true, Config: true, RaftGroups: true})
	if err != nil {
		return fmt.Errorf("erase stream %s: %w", name, err)
	}
	groups := map[string]bool{}
	for _, account := range info.AccountDetails {
		for _, stream := range account.Streams {
			groups[stream.RaftGroup] = true
			if stream.Name == name && (stream.Config == nil || erasureOf(stream.Config.Metadata) < erasure) {
				return fmt.Errorf("erase stream %s: this server has not caught up with the others yet", name)
			}
		}
	}
	files := filepath.Join(s.dir(s.joined), "jetstream", "*")
	deleted, err1 := filepath.Glob(filepath.Join(files, "streams", ".*")) // NATS renames a stream's directory before deleting it
	logs, err2 := filepath.Glob(filepath.Join(files, "_js_", "S-*"))      // the streams' Raft logs
	for _, dir := range logs {
		if !groups[filepath.Base(dir)] {
			deleted = append(deleted, dir)
		}
	}
	if len(deleted) > 0 {
		return fmt.Errorf("%s belongs to a deleted stream; if this error persists, stop this coordinator and remove that path", deleted[0])
	}
	return errors.Join(err1, err2)
}
