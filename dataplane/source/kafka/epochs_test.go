package kafka_test

import (
	"encoding/json"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"cohort/dataplane"
	"cohort/dataplane/source/kafka/kafkatest"
)

// elections simulates record loss in topic a. The fake broker keeps the records, but reports that the epochs before the
// last election end at a lower offset.
type elections struct {
	cluster *kfake.Cluster
	end     atomic.Int64 // end offset of the earlier epochs; −1 if nothing was lost
}

func newElections(t *testing.T) (*elections, *kafkatest.Broker) {
	t.Helper()
	c, err := kfake.NewCluster(kfake.NumBrokers(2))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	e := &elections{cluster: c}
	e.end.Store(-1)
	c.ControlKey(int16(kmsg.OffsetForLeaderEpoch), func(r kmsg.Request) (kmsg.Response, error, bool) { //nolint:revive // kfake dictates the order of the results
		c.KeepControl()
		request, end := r.(*kmsg.OffsetForLeaderEpochRequest), e.end.Load()
		if end < 0 {
			return nil, nil, false
		}
		response := request.ResponseKind().(*kmsg.OffsetForLeaderEpochResponse)
		for _, asked := range request.Topics {
			topic := kmsg.NewOffsetForLeaderEpochResponseTopic()
			topic.Topic = asked.Topic
			for _, p := range asked.Partitions {
				part := kmsg.NewOffsetForLeaderEpochResponseTopicPartition()
				part.Partition, part.LeaderEpoch, part.EndOffset = p.Partition, p.LeaderEpoch, end
				topic.Partitions = append(topic.Partitions, part)
			}
			response.Topics = append(response.Topics, topic)
		}
		return response, nil, true
	})
	b := kafkatest.Connect(t, c.ListenAddrs())
	b.Create(t, "a", 1)
	return e, b
}

// elect moves topic a to another broker that has only the records below end, or all records if end is −1.
func (e *elections) elect(t *testing.T, end int64) {
	t.Helper()
	e.end.Store(end)
	node := e.cluster.PartitionInfo("a", 0).Leader
	if err := e.cluster.MoveTopicPartition("a", 0, 1-node); err != nil {
		t.Fatal(err)
	}
}

// withoutEpochs returns a plan as it would be for brokers without leader epochs.
func withoutEpochs(t *testing.T, p json.RawMessage) json.RawMessage {
	t.Helper()
	all := regexp.MustCompile(`,"epoch":\d+`)
	if !all.Match(p) {
		t.Fatalf("no leader epoch in %s", p)
	}
	return all.ReplaceAll(p, nil)
}

func TestKafka_ReportsTruncatedLog(t *testing.T) {
	t.Parallel()
	e, b := newElections(t)
	s := b.Open(t, "a")
	b.Send(t, "a", 0, kafkatest.Attempts(0, 6)...)
	p := kafkatest.Plan(t, s, nil)
	e.elect(t, 4)
	var k kafkatest.Taken
	kafkatest.Refused(t, s.Read(t.Context(), p, k.Reader(kafkatest.Columns())), "kafka a/0", "truncated the log at offset 4", "up to 6", "in full again")
	if len(k.Events) != 0 {
		t.Errorf("%d events before the fault was seen", len(k.Events))
	}
	_, _, err := s.Plan(t.Context(), p)
	kafkatest.Refused(t, err, "kafka a/0", "truncated the log at offset 4")
	if d := cmp.Diff(kafkatest.Answers(0, 6), kafkatest.Read(t, s, withoutEpochs(t, p)).Events); d != "" {
		t.Error("a plan without epochs: " + d)
	}
	e.end.Store(6)
	if d := cmp.Diff(kafkatest.Answers(0, 6), kafkatest.Read(t, s, p).Events); d != "" {
		t.Error("a log that was cut where nothing was planned: " + d)
	}
}

func TestKafka_ReportsTruncationDuringRead(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*testing.T, json.RawMessage) json.RawMessage{
		"with epochs": func(_ *testing.T, p json.RawMessage) json.RawMessage { return p }, "without epochs": withoutEpochs,
	} {
		e, b := newElections(t)
		s := b.Open(t, "a")
		b.SendMuch(t, "a", 0)
		var k kafkatest.Taken
		r := k.Reader(kafkatest.Columns())
		r.Emit = func(dataplane.Event) error {
			if r.Stats.Kept == 1 {
				e.elect(t, 1)
			}
			return nil
		}
		if err := s.Read(t.Context(), change(t, kafkatest.Plan(t, s, nil)), r); err == nil || r.Stats.Kept == kafkatest.Much {
			t.Errorf("%s: %d events, %v", name, r.Stats.Kept, err)
		} else {
			kafkatest.Refused(t, err, "kafka a/0", "truncated the log at offset 1")
		}
	}
}

func TestKafka_LeaderElectionIsNotNewData(t *testing.T) {
	t.Parallel()
	e, b := newElections(t)
	s := b.Open(t, "a")
	b.Send(t, "a", 0, kafkatest.Attempts(0, 3)...)
	first := kafkatest.Plan(t, s, nil)
	for range 3 {
		e.elect(t, -1)
		if p, more, err := s.Plan(t.Context(), first); string(p) != string(first) || more || err != nil {
			t.Errorf("after an election: %s, %v, %v", p, more, err)
		}
	}
	kafkatest.Connect(t, b.Brokers).Send(t, "a", 0, kafkatest.Attempts(3, 5)...)
	for name, last := range map[string]json.RawMessage{"with": first, "without": withoutEpochs(t, first)} {
		if d := cmp.Diff(kafkatest.Answers(3, 5), kafkatest.Read(t, s, kafkatest.Plan(t, s, last)).Events); d != "" {
			t.Errorf("after a plan %s epochs: %s", name, d)
		}
	}
}

func TestKafka_ReadsBrokersWithoutLeaderEpochs(t *testing.T) {
	t.Parallel()
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(int16(kmsg.OffsetForLeaderEpoch), -1)
	c, err := kfake.NewCluster(kfake.NumBrokers(2), kfake.MaxVersions(versions))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	b := kafkatest.Connect(t, c.ListenAddrs())
	b.Create(t, "a", 1)
	b.Send(t, "a", 0, kafkatest.Attempts(0, 3)...)
	s := b.Open(t, "a")
	p := kafkatest.Plan(t, s, nil)
	if strings.Contains(string(p), "epoch") {
		t.Errorf("%s has an epoch that nobody can compare", p)
	}
	if err := c.MoveTopicPartition("a", 0, 1-c.PartitionInfo("a", 0).Leader); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(kafkatest.Answers(0, 3), kafkatest.Read(t, s, p).Events); d != "" {
		t.Error(d)
	}
}
