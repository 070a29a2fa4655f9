// Package kafka reads event logs from Kafka topics.
package kafka

import (
	"context"
	"encoding/hex"
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"cohort/dataplane"
	"cohort/dataplane/settings"
)

// Source implements source.Source for Kafka topics. Values are plain JSON objects, or Avro or JSON with a schema
// registry.
//
// For each partition, a plan covers the offsets from the end of the previous plan to the last stable offset. A plan
// therefore contains no open transaction, and never skips a transaction that commits later. Read returns each record at
// these offsets once, except for records of aborted transactions. Records are ordered by topic, partition and offset,
// so every attempt gives the same rows in the same order.
//
// Read ends only when the brokers' responses show that every partition has reached the end of the plan. It never treats
// a missing response as the end. Offsets deleted by retention, and recreated topics, cause an *InputError. A compacted
// topic loses records by design, so Read returns the planned records that remain.
type Source struct {
	// AcceptGap makes Plan skip the offsets that retention has deleted before they were read, instead of failing.
	AcceptGap bool
	// RecordsGaps is true if the caller keeps a record of each Gap. Plan then skips deleted offsets, as with AcceptGap. It also
	// returns the current offsets if there is nothing new, so that the next gap can be measured from every extraction.
	RecordsGaps bool

	brokers []string
	client  *kgo.Client
	admin   *kadm.Client
	topics  []string // sorted, without duplicates
	columns map[string]settings.TopicColumns
	timeout time.Duration // how long brokers may be unresponsive before an operation fails

	registry *schemaRegistry // nil if the job file names no registry
	login    settings.SASL   // SASL settings of the connections
	overTLS  bool            // connections use TLS

	unpack kgo.Decompressor

	mu           sync.Mutex           // guards the fields below
	topicMetas   map[string]topicMeta // last known metadata by topic
	connectErr   error                // why the last connection attempt failed; nil if it succeeded
	epochSupport *bool                // cached result of supportsEpochs; nil until known
}

// topicMeta is the metadata of a topic.
type topicMeta struct {
	id      [16]byte         // zero if the brokers are too old to have ids
	leaders map[int32]leader // by partition
}

// leader is the leader of a partition.
type leader struct {
	node  int32 // broker id; −1 if there is no leader
	epoch int32 // leader epoch; −1 if the brokers do not support epoch checks
}

// idText returns the topic id in hex, or "" if there is none.
func (t topicMeta) idText() string {
	if t.id == [16]byte{} {
		return ""
	}
	return hex.EncodeToString(t.id[:])
}

// brokerTimeout is how long brokers may be unresponsive before an operation fails.
const brokerTimeout = 15 * time.Second

// Open returns a source for the configured topics. It does not connect yet.
func Open(s settings.Kafka) (*Source, error) {
	k := &Source{
		brokers: s.Brokers,
		topics:  slices.Compact(slices.Sorted(slices.Values(s.Topics))),
		columns: s.Columns, timeout: brokerTimeout, login: s.SASL, overTLS: s.TLS.Enabled,
		unpack: kgo.DefaultDecompressor(), topicMetas: map[string]topicMeta{},
	}
	options := []kgo.Opt{
		kgo.SeedBrokers(s.Brokers...),
		kgo.ClientID("cohort"),
		kgo.DialTimeout(5 * time.Second),
		kgo.RetryTimeout(brokerTimeout),
		kgo.MetadataMinAge(10 * time.Millisecond), // a plan needs current metadata, so cache it only briefly
		kgo.WithHooks(k),
	}
	if s.TLS.Enabled {
		config, err := loadTLS(s.TLS)
		if err != nil {
			return nil, err
		}
		options = append(options, kgo.DialTLSConfig(config))
	}
	if s.SASL.Mechanism != "" {
		login, err := openLogin(s.SASL)
		if err != nil {
			return nil, err
		}
		options = append(options, kgo.SASL(login))
	}
	var err error
	if s.Registry.URL != "" {
		if k.registry, err = openRegistry(s.Registry, s.TLS); err != nil {
			return nil, err
		}
	}
	if k.client, err = kgo.NewClient(options...); err != nil {
		return nil, &dataplane.InputError{File: "kafka", Text: err.Error()}
	}
	k.admin = kadm.NewClient(k.client)
	return k, nil
}

// Close implements source.Source.
func (k *Source) Close() error {
	k.client.Close()
	return nil
}

// OnBrokerConnect implements kgo.HookBrokerConnect. It records why a connection attempt failed, because the client
// retries internally and finally reports only a timeout.
func (k *Source) OnBrokerConnect(_ kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.connectErr != nil && (errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled)) {
		return // the timeout cut this attempt short, so the previous error is more informative
	}
	k.connectErr = err
}

// storeMetadata stores the metadata of topics.
func (k *Source) storeMetadata(topics map[string]topicMeta) {
	k.mu.Lock()
	defer k.mu.Unlock()
	maps.Copy(k.topicMetas, topics)
}

// dropMetadata removes the metadata of a topic, so that it is requested again.
func (k *Source) dropMetadata(topic string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.topicMetas, topic)
}

// leader returns the last known leader of a partition, and the id of its topic. It requests the metadata if it is not
// cached.
func (k *Source) leader(ctx context.Context, s span) (leader, [16]byte, error) {
	k.mu.Lock()
	t, ok := k.topicMetas[s.topic]
	k.mu.Unlock()
	if !ok {
		topics, err := k.metadata(ctx, []string{s.topic})
		if err != nil {
			return leader{}, t.id, err
		}
		t = topics[s.topic]
	}
	found, ok := t.leaders[s.Partition]
	if !ok || found.node < 0 {
		return found, t.id, kerr.LeaderNotAvailable
	}
	return found, t.id, nil
}
