package kafka

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// After an unclean leader election, the new leader of a partition may lack records that the old leader had. Its log is
// truncated, and new records reuse the lost offsets. The leader epoch, which increases with each election, makes this
// detectable (KIP-320). A plan records the epoch at which its end offset was listed. Before reading from a leader, the
// source asks it where the plan's epoch ends in its log.
//
// Only offsets determine whether there is new data, so an election alone does not change a plan.

// supportsEpochs reports whether the brokers can report where an epoch ends. Kafka before 2.1 and some hosted services
// cannot, so their topics are read without the truncation check.
func (k *Source) supportsEpochs(ctx context.Context) (bool, error) {
	k.mu.Lock()
	known := k.epochSupport
	k.mu.Unlock()
	if known != nil {
		return *known, nil
	}
	answer, err := kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, k.client)
	if err == nil {
		err = kerr.ErrorForCode(answer.ErrorCode)
	}
	if err != nil {
		return false, k.explainError(err)
	}
	const current = 2 // the first version whose requests include the current leader epoch
	compares := false
	for _, a := range answer.ApiKeys {
		compares = compares || (a.ApiKey == int16(kmsg.OffsetForLeaderEpoch) && a.MaxVersion >= current)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.epochSupport = &compares
	return compares, nil
}

// checkLogs returns an error if an unclean leader election has truncated records that the spans cover.
func (k *Source) checkLogs(ctx context.Context, spans []span) error {
	compares, err := k.supportsEpochs(ctx)
	if err != nil || !compares {
		return err
	}
	return k.retryTransient(ctx, func(ctx context.Context) error {
		if err := checkNotTruncated(ctx, k.client, -1, spans...); err != nil {
			return k.explainError(err)
		}
		return nil
	})
}

// checkNotTruncated asks a broker whether an unclean leader election has truncated records that the spans cover, and
// returns an error if so. It skips spans without an epoch. current is the leader epoch that the broker must have, or −1
// to accept any epoch.
func checkNotTruncated(ctx context.Context, from kmsg.Requestor, current int32, spans ...span) error {
	request := kmsg.NewPtrOffsetForLeaderEpochRequest()
	unanswered := map[string]span{}
	for _, s := range spans {
		if s.Epoch == nil || s.End == 0 {
			continue
		}
		part := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
		part.Partition = s.Partition
		part.CurrentLeaderEpoch = current
		part.LeaderEpoch = *s.Epoch
		if n := len(request.Topics); n == 0 || request.Topics[n-1].Topic != s.topic {
			topic := kmsg.NewOffsetForLeaderEpochRequestTopic()
			topic.Topic = s.topic
			request.Topics = append(request.Topics, topic)
		}
		last := &request.Topics[len(request.Topics)-1]
		last.Partitions = append(last.Partitions, part)
		unanswered[s.place()] = s
	}
	if len(unanswered) == 0 {
		return nil
	}
	answer, err := request.RequestWith(ctx, from)
	if err != nil {
		return err
	}
	for _, t := range answer.Topics {
		for _, p := range t.Partitions {
			s, ok := unanswered[span{Partition: p.Partition, topic: t.Topic}.place()]
			if !ok {
				continue
			}
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return err
			}
			delete(unanswered, s.place())
			if p.EndOffset >= 0 && p.EndOffset < s.End { // a negative offset means that the leader does not know the epoch
				return s.errorf("an unclean leader election truncated the log at offset %d and replaced the offsets from there up to %d: extract it in full again", p.EndOffset, s.End)
			}
		}
	}
	if len(unanswered) > 0 {
		return kerr.UnknownServerError // a partition missing from the response has not been verified
	}
	return nil
}
