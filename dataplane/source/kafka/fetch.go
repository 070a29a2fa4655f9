package kafka

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cohort/dataplane"
	"cohort/dataplane/support/sleep"
)

const (
	fetchBytes = 2 << 20                // maximum bytes per fetch; the broker exceeds it only to send one whole batch
	fetchWait  = 500                    // milliseconds for which the broker may wait for more records
	fetchPause = 250 * time.Millisecond // delay before retrying a failed request
)

// Isolation levels of fetch requests.
const (
	uncommitted = 0
	committed   = 1
)

// fetcher reads one partition. It sends its own fetch requests, because the library's consumer does not report its
// position when there are no records to return. That happens after an aborted transaction, and in the gaps of a
// compacted topic.
type fetcher struct {
	k *Source
	span
	next int64 // offset to read next
	// lookAhead is true if the last fetch, at offset f.next, returned no committed records. The following request then
	// includes uncommitted records, so that checkEnd can see where the next batch begins.
	lookAhead    bool
	failingSince time.Time // start of the current series of failures; zero if the last fetch made progress

	comparedEpoch int32  // leader epoch at which the log was last checked against the plan; −1 before the first check
	lastEpoch     *int32 // leader epoch of the last record that was read
}

// fetch returns the next records of the partition and advances f.next. It may return no records and no error.
func (f *fetcher) fetch(ctx context.Context) ([]*kgo.Record, error) {
	part, err := f.request(ctx)
	if err == nil {
		err = kerr.ErrorForCode(part.ErrorCode)
	}
	var throttled throttledError
	switch {
	case errors.As(err, &throttled):
		f.failingSince = time.Time{}
		sleep.For(ctx, time.Duration(throttled))
		return nil, ctx.Err()
	case err != nil:
		return nil, f.retry(ctx, f.k.explainError(err))
	case f.lookAhead:
		return nil, f.checkEnd(ctx, part)
	}
	got, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{
		Offset: f.next, IsolationLevel: kgo.ReadCommitted(), Topic: f.topic, Partition: f.Partition,
	}, part, f.k.unpack, nil)
	switch {
	case next > f.next:
		f.next = next
		f.failingSince = time.Time{}
	case got.Err != nil:
		return nil, f.retry(ctx, fmt.Errorf("kafka: the broker sent corrupt data: %w", got.Err))
	case stableOffset(part) < f.End:
		return nil, f.retry(ctx, kerr.OffsetOutOfRange) // the partition ends before the planned end offset
	default:
		f.lookAhead = true
	}
	records := got.Records
	if n := len(records); n > 0 && records[n-1].LeaderEpoch >= 0 {
		f.lastEpoch = &records[n-1].LeaderEpoch
	}
	for len(records) > 0 && records[len(records)-1].Offset >= f.End {
		records = records[:len(records)-1]
	}
	return records, nil
}

// checkEnd examines the next batch, committed or not, after the broker returned no committed records. If that batch
// begins at or after the end of the span, the remaining offsets were compacted away and reading is complete. Otherwise
// the broker is withholding records, and the request is retried.
func (f *fetcher) checkEnd(ctx context.Context, part *kmsg.FetchResponseTopicPartition) error {
	f.lookAhead = false
	if b := part.RecordBatches; len(b) >= 8 && int64(binary.BigEndian.Uint64(b)) >= f.End {
		f.next = f.End
		return nil
	}
	return f.retry(ctx, fmt.Errorf("kafka: the broker returned no committed records for offsets %d to %d", f.next, f.End))
}

// request sends one fetch request to the partition's leader.
func (f *fetcher) request(ctx context.Context) (*kmsg.FetchResponseTopicPartition, error) {
	ctx, stop := context.WithTimeout(ctx, f.k.timeout)
	defer stop()
	leader, id, err := f.k.leader(ctx, f.span)
	if err != nil {
		return nil, err
	}
	broker := f.k.client.Broker(int(leader.node))
	if err := f.checkLog(ctx, broker, leader.epoch); err != nil {
		return nil, err
	}
	part := kmsg.NewFetchRequestTopicPartition()
	part.Partition = f.Partition
	part.FetchOffset = f.next
	part.PartitionMaxBytes = fetchBytes
	part.CurrentLeaderEpoch = leader.epoch // a leader with a different epoch rejects the request
	topic := kmsg.NewFetchRequestTopic()
	topic.Topic = f.topic
	topic.TopicID = id
	topic.Partitions = append(topic.Partitions, part)
	request := kmsg.NewPtrFetchRequest()
	request.MinBytes = 1
	request.MaxBytes = fetchBytes
	request.MaxWaitMillis = fetchWait
	request.IsolationLevel = committed
	if f.lookAhead {
		request.IsolationLevel = uncommitted
	}
	request.Topics = append(request.Topics, topic)
	answer, err := sendFetch(ctx, broker, request, id)
	if err != nil {
		return nil, err
	}
	if f.isThrottled(answer) {
		return nil, throttledError(time.Duration(answer.ThrottleMillis) * time.Millisecond)
	}
	if len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1 {
		return nil, cmp.Or(kerr.ErrorForCode(answer.ErrorCode), error(kerr.UnknownServerError))
	}
	return &answer.Topics[0].Partitions[0], nil
}

// checkLog checks, once for each leader epoch, that the leader's log still has the records of the
// plan. If the plan has no epoch, it checks the records that were read so far.
func (f *fetcher) checkLog(ctx context.Context, broker *kgo.Broker, epoch int32) error {
	if epoch == f.comparedEpoch {
		return nil
	}
	want := f.span
	if want.Epoch == nil {
		want.Epoch = f.lastEpoch
		want.End = f.next
	}
	if err := checkNotTruncated(ctx, broker, epoch, want); err != nil {
		return err
	}
	f.comparedEpoch = epoch
	return nil
}

// retry handles a failure. It returns an error if reading must stop. Otherwise it pauses and returns nil, and the
// caller tries again.
func (f *fetcher) retry(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if _, final := errors.AsType[*dataplane.InputError](err); final {
		return err
	}
	f.k.dropMetadata(f.topic)
	if offsetsMayBeLost(err) {
		rest := f.span
		rest.Start = f.next
		if err := f.k.checkSpans(ctx, []span{rest}); err != nil {
			return err
		}
	}
	now := time.Now()
	if f.failingSince.IsZero() {
		f.failingSince = now
	}
	if now.Sub(f.failingSince) > f.k.timeout {
		return fmt.Errorf("%s, offset %d: %w", f.place(), f.next, err)
	}
	sleep.For(ctx, fetchPause)
	return ctx.Err()
}

// offsetsMayBeLost reports whether an error may mean that offsets, or their topic, no longer exist.
func offsetsMayBeLost(err error) bool {
	for _, e := range []error{kerr.OffsetOutOfRange, kerr.UnknownTopicOrPartition, kerr.UnknownTopicID, kerr.InconsistentTopicID} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}
