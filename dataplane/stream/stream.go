// Package stream transports shards and logs over NATS JetStream. It provides an embedded server
// (Server), a client (Conn) and a background writer for log lines (Appender). The stream is not
// durable storage: shards may be lost at any time, and are then republished from the lake.
package stream

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"golang.org/x/sync/semaphore"

	"cohort/dataplane"
)

// ErrMissing means that the stream does not hold the whole shard.
var ErrMissing = errors.New("the shard is not in the stream")

// Limits of the streams. Sizes are in bytes.
const (
	shardBytes = 32 << 30
	shardAge   = 7 * 24 * time.Hour
	logLines   = 20_000 // maximum number of log lines per task
	logBytes   = 1 << 30
	logAge     = 30 * 24 * time.Hour

	// maxStore is JetStream's storage limit. It leaves room for a second set of streams. An erasure replaces streams, and a
	// member that is down at the time keeps its disk reservation for the old streams.
	maxStore = 2 * (shardBytes + 2*logBytes)
)

// Conn is a connection to a server. It reconnects automatically, and is safe for concurrent use.
type Conn struct {
	nc *nats.Conn
	js jetstream.JetStream

	logUsers *semaphore.Weighted // a read or write of the log stream holds one unit, and its replacement holds all units
}

// Timeouts for a single attempt.
const (
	dialTimeout    = 2 * time.Second // maximum time to connect
	requestTimeout = 2 * time.Second // maximum wait for a reply; a stream without a leader never replies
)

// Dial connects to a server's URL. If config is not nil, it is used when the server requires TLS.
func Dial(_ context.Context, url string, config *tls.Config, log *slog.Logger) (*Conn, error) {
	return connectNATS(url, log, func(o *nats.Options) error {
		o.TLSConfig = config
		return nil
	})
}

// connectNATS connects to a server. If the connection is lost, it tries to reconnect indefinitely.
func connectNATS(url string, log *slog.Logger, options ...nats.Option) (*Conn, error) {
	options = append(options,
		nats.Name("cohort"), nats.Timeout(dialTimeout), nats.MaxReconnects(-1), nats.ReconnectWait(200*time.Millisecond),
		nats.DisconnectErrHandler(func(_ *nats.Conn, err error) { log.Debug("stream lost", "error", err) }),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { log.Debug("stream", "error", err) }))
	nc, err := nats.Connect(url, options...)
	if err != nil {
		return nil, fmt.Errorf("connect to the stream %s: %w", url, err)
	}
	js, err := jetstream.New(nc, jetstream.WithDefaultTimeout(requestTimeout))
	if err != nil {
		nc.Close()
		return nil, fmt.Errorf("stream: %w", err)
	}
	return &Conn{nc: nc, js: js, logUsers: semaphore.NewWeighted(allLogUsers)}, nil
}

// Close ends the connection.
func (c *Conn) Close() { c.nc.Close() }

// PublishShard replaces the messages on a shard's subject, and waits until the server has stored
// them all. A message may have at most dataplane.MaxMessage bytes.
func (c *Conn) PublishShard(ctx context.Context, set string, shard int, messages [][]byte) error {
	subject := dataplane.ShardSubject(set, shard)
	if err := c.purge(ctx, dataplane.StreamShards, jetstream.WithPurgeSubject(subject)); err != nil {
		return fmt.Errorf("publish shard %d: %w", shard, err)
	}
	for _, m := range messages {
		if len(m) > dataplane.MaxMessage {
			return fmt.Errorf("publish shard %d: a message has %d bytes, but the maximum is %d", shard, len(m), dataplane.MaxMessage)
		}
		if err := c.publish(ctx, &nats.Msg{Subject: subject, Data: m}); err != nil {
			return fmt.Errorf("publish shard %d: %w", shard, err)
		}
	}
	return nil
}

// publish sends a message and waits, for at most requestTimeout, until a stream has stored it.
func (c *Conn) publish(ctx context.Context, m *nats.Msg) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	_, err := c.js.PublishMsg(ctx, m)
	return err
}

// FetchShard reads a shard of count messages. It returns ErrMissing if the stream holds a different number of messages.
// Any other error means that the stream is currently unavailable.
func (c *Conn) FetchShard(ctx context.Context, set string, shard, count int) ([][]byte, error) {
	var messages [][]byte
	for m, err := range c.messages(ctx, dataplane.StreamShards, dataplane.ShardSubject(set, shard), 1) {
		if errors.Is(err, jetstream.ErrStreamNotFound) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("fetch shard %d of %s: %w", shard, set, err)
		}
		messages = append(messages, m.Data)
	}
	if len(messages) != count {
		return nil, fmt.Errorf("%w: shard %d of %s: found %d of %d messages", ErrMissing, shard, set, len(messages), count)
	}
	return messages, nil
}

// Purge deletes all shards from the stream.
func (c *Conn) Purge(ctx context.Context) error { return c.purge(ctx, dataplane.StreamShards) }

// purge deletes the selected messages of a stream, or all messages if there are no options.
func (c *Conn) purge(ctx context.Context, stream string, which ...jetstream.StreamPurgeOpt) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	s, err := c.js.Stream(ctx, stream)
	if err == nil {
		err = s.Purge(ctx, which...)
	}
	if err != nil {
		return fmt.Errorf("purge %s: %w", stream, err)
	}
	return nil
}
