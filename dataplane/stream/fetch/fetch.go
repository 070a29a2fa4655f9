// Package fetch loads shards for a worker. It tries the local cache first, then the stream, and
// then the lake. A shard that is read from the lake is also republished to the stream.
package fetch

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"cohort/dataplane"
	"cohort/dataplane/atrest"
	"cohort/dataplane/format/arrowipc"
	"cohort/dataplane/lake"
	"cohort/dataplane/packed"
	"cohort/dataplane/stream"
)

// Fetcher fetches shards. It is safe for concurrent use.
type Fetcher struct {
	dir   string
	keys  *atrest.Keyring // encrypts the cache
	blobs lake.Blobs
	conn  *stream.Conn // nil if only the lake is used
	log   *slog.Logger

	once  sync.Once      // opens cache
	cache *lake.DirStore // nil if there is no cache

	streamRetryAt atomic.Int64 // when the stream may be tried again, Unix milliseconds
	evictedAt     atomic.Int64 // when unused shards were last evicted, Unix milliseconds
}

// streamPause is how long the stream is skipped after a failure, so that a training run waits for one timeout instead
// of one per shard.
const streamPause = 10 * time.Second

// activeConn returns the connection to the stream, or nil if there is none or it has failed recently.
func (f *Fetcher) activeConn() *stream.Conn {
	if time.Now().UnixMilli() < f.streamRetryAt.Load() {
		return nil
	}
	return f.conn
}

// pauseStream disables the stream for streamPause, unless err only reports a missing shard.
func (f *Fetcher) pauseStream(err error) {
	if errors.Is(err, stream.ErrMissing) {
		return
	}
	f.streamRetryAt.Store(time.Now().Add(streamPause).UnixMilli())
	f.log.Info("the stream does not respond: reading shards from the lake", "error", err)
}

// New returns a Fetcher that caches shards in cacheDir. An empty cacheDir disables the cache. If c is nil, the stream
// is not used.
func New(cacheDir string, b lake.Blobs, c *stream.Conn, log *slog.Logger) *Fetcher {
	return &Fetcher{dir: cacheDir, blobs: b, conn: c, log: log}
}

// WithKeys sets the keys that encrypt the cache, and returns f. It must be called before the Fetcher is used.
func (f *Fetcher) WithKeys(keys *atrest.Keyring) *Fetcher {
	f.keys = keys
	return f
}

// openCache opens the cache on the first call. If that fails, it returns nil, and the worker continues without a cache.
func (f *Fetcher) openCache() *lake.DirStore {
	f.once.Do(func() {
		if f.dir == "" {
			return
		}
		cache, err := lake.OpenCache(f.dir)
		if err != nil {
			f.log.Warn("no cache of shards", "error", err)
			return
		}
		f.cache = cache.WithKeys(f.keys)
	})
	return f.cache
}

// maxParallel is how many shards of a set are fetched at the same time.
const maxParallel = 4

// Histories returns a shard set's manifest and the histories of all its students, sorted by masked ID. It blocks until
// all shards are loaded.
func (f *Fetcher) Histories(ctx context.Context, set string) (*lake.ShardSet, *packed.Histories, error) {
	s, err := lake.ReadShardSet(ctx, f.blobs, set)
	if err != nil {
		return nil, nil, err
	}
	parts := make([]*packed.Histories, len(s.Shards))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(maxParallel)
	for k, info := range s.Shards {
		if info.Hash == "" {
			continue
		}
		g.Go(func() error {
			messages, err := f.fetchMessages(ctx, set, k, info)
			if err == nil {
				parts[k], err = packMessages(messages)
			}
			if err != nil {
				return fmt.Errorf("shard %d: %w", k, err)
			}
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return nil, nil, fmt.Errorf("shards of %s: %w", set, err)
	}
	f.evictUnused()
	return s, packed.Concat(parts...).Sorted(), nil
}

// packMessages packs the histories of a shard, one message at a time.
func packMessages(messages [][]byte) (*packed.Histories, error) {
	var builder packed.Builder
	var open []dataplane.History // the last history of a message may continue in the next message
	for k, m := range messages {
		pieces, err := arrowipc.DecodeHistories(m)
		if err != nil {
			return nil, err
		}
		whole := arrowipc.Join(append(open, pieces...))
		open = nil
		if last := len(whole) - 1; last >= 0 && k+1 < len(messages) {
			open = []dataplane.History{whole[last]}
			whole = whole[:last]
		}
		for _, h := range whole {
			if err := builder.Add(&dataplane.Answered{History: h}); err != nil {
				return nil, err
			}
		}
	}
	return builder.Finish(), nil
}

// fetchMessages returns the messages of a shard after verifying their hashes.
func (f *Fetcher) fetchMessages(ctx context.Context, set string, k int, info lake.ShardInfo) ([][]byte, error) {
	cache := f.openCache()
	if cache != nil {
		all, err := lake.Read(ctx, cache, info.Hash)
		if err == nil {
			_, _ = cache.Has(ctx, info.Hash) // records the use; after a failure, the shard is only evicted early
			return info.Cut(all)
		}
		if errors.Is(err, lake.ErrCorrupt) {
			f.log.Warn("a cached shard is corrupt: fetching it again", "shard", k, "error", errors.Join(err, cache.Remove(info.Hash)))
		}
	}
	messages, err := f.readStream(ctx, set, k, info)
	if err != nil {
		if messages, err = f.readLake(ctx, set, k, info, err); err != nil {
			return nil, err
		}
	}
	if cache != nil {
		if _, _, err := cache.Put(ctx, bytes.NewReader(slices.Concat(messages...))); err != nil {
			f.log.Warn("a shard was not cached", "shard", k, "error", err)
		}
	}
	return messages, nil
}

// readStream reads a shard from the stream. After any error, the caller falls back to the lake.
func (f *Fetcher) readStream(ctx context.Context, set string, k int, info lake.ShardInfo) ([][]byte, error) {
	conn := f.activeConn()
	if conn == nil {
		return nil, stream.ErrMissing
	}
	messages, err := conn.FetchShard(ctx, set, k, len(info.Messages))
	if err != nil {
		f.pauseStream(err)
		return nil, err
	}
	for n, m := range messages {
		if got := lake.Hash(m); got != info.Messages[n].Hash {
			return nil, fmt.Errorf("%w: message %d does not match its hash", stream.ErrMissing, n)
		}
	}
	return messages, nil
}

// readLake reads a shard from the lake, and republishes it for the other workers. why is the error from readStream.
func (f *Fetcher) readLake(ctx context.Context, set string, k int, info lake.ShardInfo, why error) ([][]byte, error) {
	all, err := lake.Read(ctx, f.blobs, info.Hash)
	if err != nil {
		return nil, err
	}
	messages, err := info.Cut(all)
	if err != nil {
		return nil, err
	}
	conn := f.activeConn()
	if conn == nil {
		return messages, nil
	}
	f.log.Info("shard refilled from the lake", "shard", k, "reason", why)
	if err := conn.PublishShard(ctx, set, k, messages); err != nil {
		f.pauseStream(err)
		f.log.Warn("a shard was not published again", "shard", k, "error", err)
	}
	return messages, nil
}
