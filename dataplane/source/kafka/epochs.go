package kafka

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// After an unclean leader election, the new leader of a partition may lack records that the old one
// had. Its log ends earlier, and continues with other records at the same offsets. This can be
// detected by the leader epoch, which grows with each election (KIP-320). A plan has the epoch at
// which its end was listed. Before a partition is read from a leader of another epoch, this leader
// is asked where the records of the plan's epoch end in its log.
//
// Whether there is something new is decided by offsets alone, so that an election by itself does
// not change a plan.

// supportsEpochs reports whether the brokers can tell where an epoch ends. Kafka before 2.1 and
// some services cannot; their topics are read without this check.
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
	const current = 2 // the first version whose requests have the epoch of the leader
	compares := false
	for _, a := range answer.ApiKeys {
		compares = compares || a.ApiKey == int16(kmsg.OffsetForLeaderEpoch) && a.MaxVersion >= current
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.epochSupport = &compares
	return compares, nil
}

// checkLogs returns an error if records that the spans cover have been cut off by an unclean leader
// election.
func (k *Source) checkLogs(ctx context.Context, spans []span) error {
	compares, err := k.supportsEpochs(ctx)
	if err != nil || !compares {
		return err
	}
	return k.retryMomentary(ctx, func(ctx context.Context) error {
		if err := checkNotCut(ctx, k.client, -1, spans...); err != nil {
			return k.explainError(err)
		}
		return nil
	})
}

// checkNotCut returns an error if records that a span covers have been cut off since its epoch. It
// skips spans without an epoch, which are from brokers that give none. current is the epoch of the
// leader that receives the request; −1: the request goes to any leader.
func checkNotCut(ctx context.Context, from kmsg.Requestor, current int32, spans ...span) error {
	request, unanswered := kmsg.NewPtrOffsetForLeaderEpochRequest(), map[string]span{}
	for _, s := range spans {
		if s.Epoch == nil || s.End == 0 {
			continue
		}
		part := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
		part.Partition, part.CurrentLeaderEpoch, part.LeaderEpoch = s.Partition, current, *s.Epoch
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
			if p.EndOffset >= 0 && p.EndOffset < s.End { // negative: the leader does not know the epoch
				return s.fault("an unclean leader election truncated the log at offset %d and replaced the offsets from there up to %d: extract it in full again", p.EndOffset, s.End)
			}
		}
	}
	if len(unanswered) > 0 {
		return kerr.UnknownServerError // a leader that does not answer has not confirmed its log
	}
	return nil
}
