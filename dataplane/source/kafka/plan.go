package kafka

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cohort/dataplane"
	"cohort/dataplane/table/schema"
)

// kafkaPlan has the offsets to read. Topics and partitions are sorted, so that equal plans have
// equal bytes.
type kafkaPlan struct {
	Topics []kafkaTopic `json:"topics"`
	// ReadsChanges makes Read skip delete events, and reject single records whose schema is not supported. Plans from below feature
	// level 26 lack it, so that their reproduction reads the same events.
	ReadsChanges bool `json:"reads_changes,omitempty"`
}

type kafkaTopic struct {
	Topic      string `json:"topic"`
	ID         string `json:"id,omitempty"` // the topic id in 32 hex digits; empty if the brokers report none
	Partitions []span `json:"partitions"`
}

// span is a range of a partition: Start ≤ offset < End.
type span struct {
	Partition int32 `json:"partition"`
	Start     int64 `json:"start"`
	End       int64 `json:"end"`
	// Epoch is the leader epoch at which End was listed, or nil if the brokers report none.
	Epoch *int32 `json:"epoch,omitempty"`
	// Gap is the number of offsets just before Start that retention has deleted unread.
	Gap int64 `json:"gap,omitempty"`

	topic, id string
}

// hasRecords reports whether the span is not empty.
func (s span) hasRecords() bool { return s.Start < s.End }

// place returns the topic and partition in the form "user.attempts/3".
func (s span) place() string { return fmt.Sprintf("%s/%d", s.topic, s.Partition) }

// errorf returns an *InputError about the partition.
func (s span) errorf(format string, args ...any) error {
	return &dataplane.InputError{File: "kafka " + s.place(), Text: fmt.Sprintf(format, args...)}
}

// expiredf is like errorf, for planned records that no longer exist.
func (s span) expiredf(format string, args ...any) error {
	return &dataplane.InputError{File: "kafka " + s.place(), Text: fmt.Sprintf(format, args...), Expired: true}
}

// parseKafkaPlan decodes and checks a plan.
func parseKafkaPlan(raw json.RawMessage) (p kafkaPlan, err error) {
	if err := json.Unmarshal(raw, &p); err != nil {
		return p, &dataplane.InputError{File: "kafka", Text: fmt.Sprintf("the plan is corrupt: %v", err)}
	}
	for _, t := range p.Topics {
		if id, err := hex.DecodeString(t.ID); err != nil || (len(id) != 0 && len(id) != len(topicMeta{}.id)) {
			return p, &dataplane.InputError{File: "kafka", Text: fmt.Sprintf("the plan is corrupt: topic id %q is invalid", t.ID)}
		}
		for k := range t.Partitions {
			s := &t.Partitions[k]
			s.topic = t.Topic
			s.id = t.ID
			if s.Start < 0 || s.End < s.Start {
				return p, s.errorf("the plan is corrupt: offsets %d to %d are not a valid range", s.Start, s.End)
			}
		}
	}
	return p, nil
}

// spans returns the spans of all partitions, including empty ones.
func (p kafkaPlan) spans() (all []span) {
	for _, t := range p.Topics {
		all = append(all, t.Partitions...)
	}
	return all
}

// spansOf returns the spans of the given topics.
func (p kafkaPlan) spansOf(topics []string) (all []span) {
	for _, s := range p.spans() {
		if slices.Contains(topics, s.topic) {
			all = append(all, s)
		}
	}
	return all
}

// Plan implements source.Source.
func (k *Source) Plan(ctx context.Context, last json.RawMessage) (json.RawMessage, bool, error) {
	var before kafkaPlan
	if last != nil {
		var err error
		if before, err = parseKafkaPlan(last); err != nil {
			return nil, false, err
		}
	}
	current, err := k.listOffsets(ctx, k.topics)
	if err != nil {
		return nil, false, err
	}
	next, more, err := nextKafkaPlan(before, current)
	if err == nil && !k.AcceptGap && !k.RecordsGaps {
		err = next.refuseGap()
	}
	if err == nil {
		err = k.checkLogs(ctx, before.spansOf(k.topics))
	}
	if err != nil || (!more && !k.RecordsGaps) {
		return last, false, err
	}
	next.ReadsChanges = true
	raw, err := json.Marshal(next)
	return raw, more, err
}

// nextKafkaPlan returns the plan that follows the previous plan, given the current offsets of the topics. Topics
// that are no longer in current stay in the plan with empty spans, so that they resume at the right offset if they are
// configured again.
func nextKafkaPlan(before kafkaPlan, current []kafkaTopic) (next kafkaPlan, more bool, err error) {
	done := map[string][]span{}
	for _, t := range before.Topics {
		done[t.Topic] = t.Partitions
	}
	for _, t := range current {
		if err := continueSpans(t.Partitions, done[t.Topic]); err != nil {
			return next, false, err
		}
		more = more || slices.ContainsFunc(t.Partitions, span.hasRecords)
		delete(done, t.Topic)
		next.Topics = append(next.Topics, t)
	}
	for _, t := range before.Topics {
		if _, left := done[t.Topic]; left {
			t.Partitions = slices.Clone(t.Partitions)
			for k, s := range t.Partitions {
				t.Partitions[k].Start = s.End
				t.Partitions[k].Gap = 0
			}
			next.Topics = append(next.Topics, t)
		}
	}
	slices.SortFunc(next.Topics, func(a, b kafkaTopic) int { return cmp.Compare(a.Topic, b.Topic) })
	return next, more || next.gap() > 0, nil
}

// continueSpans sets the Start of each span in current to the End of the same partition's span in the previous plan.
// done holds that plan's spans. If retention has passed that offset, it sets Gap instead. It returns an error if a
// partition cannot continue for another reason.
func continueSpans(current, done []span) error {
	for _, d := range done {
		at, ok := slices.BinarySearchFunc(current, d, func(a, b span) int { return cmp.Compare(a.Partition, b.Partition) })
		if !ok {
			return d.errorf("the partition no longer exists: its topic was recreated after a job planned to read up to offset %d", d.End)
		}
		d.Start = max(d.End, current[at].Start)
		if err := checkOffsets(current[at], d); err != nil {
			return err
		}
		current[at].Start = d.Start
		current[at].Gap = d.Start - d.End
	}
	noteGapsOfAdded(current, done)
	return nil
}

// checkOffsets returns an error unless a partition can supply all records of the span want. The span has describes the
// partition's current content.
func checkOffsets(has, want span) error {
	switch {
	case has.id != "" && want.id != "" && has.id != want.id:
		return want.expiredf("the topic was deleted and recreated after a job planned to read up to offset %d, so its offsets now refer to different rows", want.End)
	case want.Start < has.Start:
		return want.expiredf("offset %d is needed, but retention has deleted the offsets below %d", want.Start, has.Start)
	case want.End > has.End:
		return want.errorf("offsets up to %d are needed, but the partition now ends at %d: its topic was recreated, or rows were lost", want.End, has.End)
	}
	return nil
}

// listOffsets returns the current span of each partition, from the start of the log to the last stable offset.
func (k *Source) listOffsets(ctx context.Context, topics []string) (all []kafkaTopic, err error) {
	err = k.retryTransient(ctx, func(ctx context.Context) (err error) {
		all, err = k.requestOffsets(ctx, topics)
		return err
	})
	if unknown, ok := errors.AsType[*unknownTopicError](err); ok {
		return nil, k.noTopicError(ctx, unknown.topic)
	}
	return all, err
}

// requestOffsets is like listOffsets, but does not retry.
func (k *Source) requestOffsets(ctx context.Context, topics []string) ([]kafkaTopic, error) {
	compares, err := k.supportsEpochs(ctx)
	if err != nil {
		return nil, err
	}
	metas, err := k.metadata(ctx, topics)
	if err != nil {
		return nil, err
	}
	start, err := k.admin.ListStartOffsets(ctx, topics...)
	if err != nil {
		return nil, k.explainError(err)
	}
	// The end offsets are requested after the start offsets, so that an end is never below its start.
	end, err := k.admin.ListCommittedOffsets(ctx, topics...)
	if err != nil {
		return nil, k.explainError(err)
	}
	var all []kafkaTopic
	for _, topic := range topics {
		t := kafkaTopic{Topic: topic, ID: metas[topic].idText()}
		for _, partition := range slices.Sorted(maps.Keys(metas[topic].leaders)) {
			s := span{Partition: partition, topic: topic, id: t.ID}
			first, err := offsetOf(start, s)
			if err != nil {
				return nil, err
			}
			last, err := offsetOf(end, s)
			if err != nil {
				return nil, err
			}
			s.Start, s.End = first.Offset, last.Offset
			if compares && last.LeaderEpoch >= 0 {
				s.Epoch = &last.LeaderEpoch
			}
			t.Partitions = append(t.Partitions, s)
		}
		all = append(all, t)
	}
	return all, nil
}

// offsetOf returns the offset that was listed for a partition.
func offsetOf(listed kadm.ListedOffsets, s span) (kadm.ListedOffset, error) {
	o, ok := listed.Lookup(s.topic, s.Partition)
	switch {
	case !ok:
		return o, fmt.Errorf("kafka %s: the brokers returned no offset: %w", s.place(), kerr.LeaderNotAvailable)
	case o.Err != nil:
		return o, fmt.Errorf("kafka %s: %w", s.place(), o.Err)
	}
	return o, nil
}

// metadata requests and caches the metadata of topics. It returns an *unknownTopicError if the broker does not know a
// topic.
func (k *Source) metadata(ctx context.Context, topics []string) (map[string]topicMeta, error) {
	compares, err := k.supportsEpochs(ctx)
	if err != nil {
		return nil, err
	}
	request := kmsg.NewPtrMetadataRequest() // bypass kadm, which may use a cache
	for _, topic := range topics {
		t := kmsg.NewMetadataRequestTopic()
		t.Topic = &topic
		request.Topics = append(request.Topics, t)
	}
	answer, err := request.RequestWith(ctx, k.client)
	if err != nil {
		return nil, k.explainError(err)
	}
	all := map[string]topicMeta{}
	for _, t := range answer.Topics {
		if t.Topic == nil {
			continue
		}
		switch err := kerr.ErrorForCode(t.ErrorCode); {
		case errors.Is(err, kerr.UnknownTopicOrPartition):
			return nil, &unknownTopicError{*t.Topic}
		case errors.Is(err, kerr.InvalidTopicException):
			return nil, k.noTopicError(ctx, *t.Topic)
		case err != nil:
			return nil, k.explainError(err)
		}
		leaders := map[int32]leader{}
		for _, p := range t.Partitions {
			l := leader{p.Leader, -1}
			if compares {
				l.epoch = p.LeaderEpoch
			}
			leaders[p.Partition] = l
		}
		all[*t.Topic] = topicMeta{t.TopicID, leaders}
	}
	k.storeMetadata(all)
	return all, nil
}

// unknownTopicError means that a broker does not know a topic. This may be temporary for a new topic.
type unknownTopicError struct{ topic string }

func (e *unknownTopicError) Error() string { return kerr.UnknownTopicOrPartition.Error() }
func (e *unknownTopicError) Unwrap() error { return kerr.UnknownTopicOrPartition }

// noTopicError returns the error for a topic that does not exist. It suggests a similar name if the user is allowed to
// list the topics.
func (k *Source) noTopicError(ctx context.Context, topic string) error {
	text := "there is no such topic"
	if all, err := k.admin.ListTopics(ctx); err == nil {
		if near := schema.NearestName(topic, all.Names()); near != "" {
			text += fmt.Sprintf("; did you mean %q?", near)
		}
	}
	return &dataplane.InputError{File: "kafka " + strings.ToValidUTF8(topic, "?"), Text: text}
}
