package kafka_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"cohort/dataplane"
	"cohort/dataplane/source/kafka"
	"cohort/dataplane/source/kafka/kafkatest"
)

// faulty returns a three-node cluster into which a test can inject faults, and a source for its topic.
func faulty(t *testing.T) (*kfake.Cluster, *kafkatest.Broker, *kafka.Source) {
	t.Helper()
	c, err := kfake.NewCluster(kfake.NumBrokers(3))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	b := kafkatest.Connect(t, c.ListenAddrs())
	b.Create(t, "a", 2)
	b.Send(t, "a", 0, kafkatest.Attempts(0, 3)...)
	b.Send(t, "a", 1, kafkatest.Attempts(3, 6)...)
	return c, b, b.Open(t, "a")
}

func TestKafka_FollowsLeaderChanges(t *testing.T) {
	t.Parallel()
	c, b, s := faulty(t)
	b.SendMuch(t, "a", 1)
	p := kafkatest.Plan(t, s, nil)
	for node := range int32(3) {
		var k kafkatest.Taken
		r := k.Reader(kafkatest.Columns())
		r.Emit = func(e dataplane.Event) error {
			if len(k.Events) == 0 {
				for partition := range int32(2) {
					if err := c.MoveTopicPartition("a", partition, node); err != nil {
						return err
					}
				}
			}
			k.Events = append(k.Events, e)
			return nil
		}
		if err := s.Read(t.Context(), p, r); err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(append(kafkatest.Answers(0, 6), kafkatest.Answers(0, kafkatest.Much)...), k.Events); d != "" {
			t.Errorf("node %d: %s", node, d)
		}
	}
}

func TestKafka_RetriesFailedFetches(t *testing.T) {
	t.Parallel()
	c, _, s := faulty(t)
	p := kafkatest.Plan(t, s, nil)
	for _, fault := range []*kerr.Error{kerr.NotLeaderForPartition, kerr.UnknownTopicID, kerr.OffsetOutOfRange, kerr.UnknownServerError} {
		h := c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Fetch}, Topic: "a", Err: fault, Count: 2})
		if d := cmp.Diff(kafkatest.Answers(0, 6), kafkatest.Read(t, s, p).Events); d != "" || h.Hits() != 2 {
			t.Errorf("%v, %d times: %s", fault, h.Hits(), d)
		}
	}
}

func TestKafka_GivesUpWhenFetchesMakeNoProgress(t *testing.T) {
	t.Parallel()
	c, _, s := faulty(t)
	p := kafkatest.Plan(t, s, nil)
	h := c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Fetch}, Topic: "a", Err: kerr.NotLeaderForPartition, Count: -1})
	var k kafkatest.Taken
	var input *dataplane.InputError
	err := kafka.Limit(s, 2*time.Second).Read(t.Context(), p, k.Reader(kafkatest.Columns()))
	if err != nil && !strings.Contains(err.Error(), "NOT_LEADER") { // on a busy machine, the last fetch may have timed out
		err = kafka.Limit(s, 30*time.Second).Read(t.Context(), p, k.Reader(kafkatest.Columns()))
	}
	if kafkatest.Says(t, err, "a/0, offset 0", "NOT_LEADER"); errors.As(err, &input) {
		t.Errorf("%v is told to be final", err)
	}
	h.Remove()
	kafka.Limit(s, time.Minute)
	c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Fetch}, Topic: "a", Err: kerr.TopicAuthorizationFailed, Count: -1})
	kafkatest.Refused(t, s.Read(t.Context(), p, k.Reader(kafkatest.Columns())), "not authorized to read a topic in source.kafka.topics")
	c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Metadata}, Topic: "a", Err: kerr.TopicAuthorizationFailed, Count: -1})
	_, _, err = s.Plan(t.Context(), nil)
	kafkatest.Refused(t, err, "not authorized to read a topic in source.kafka.topics")
}

// A response without records must not be taken as the end of a partition, whatever offsets it reports.
func TestKafka_EmptyResponseDoesNotEndPartition(t *testing.T) {
	t.Parallel()
	c, b, s := faulty(t)
	p := kafkatest.Plan(t, s, nil)
	b.Send(t, "a", 0, kafkatest.Attempts(6, 7)...)
	left := 3
	c.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) { //nolint:revive // kfake dictates the order of the results
		request, ok := r.(*kmsg.FetchRequest)
		if c.KeepControl(); !ok || left == 0 {
			return nil, nil, false
		}
		left--
		part := kmsg.NewFetchResponseTopicPartition()
		part.Partition, part.HighWatermark, part.LastStableOffset = request.Topics[0].Partitions[0].Partition, 9, 9
		topic := kmsg.NewFetchResponseTopic()
		topic.TopicID, topic.Partitions = request.Topics[0].TopicID, append(topic.Partitions, part)
		response := request.ResponseKind().(*kmsg.FetchResponse)
		response.Topics = append(response.Topics, topic)
		return response, nil, true
	})
	if d := cmp.Diff(kafkatest.Answers(0, 6), kafkatest.Read(t, s, p).Events); d != "" || left != 0 {
		t.Errorf("%d left: %s", left, d)
	}
}

func TestKafka_SkipsGapsInCompactedTopics(t *testing.T) {
	t.Parallel()
	c, err := kfake.NewCluster(kfake.NumBrokers(1))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	b := kafkatest.Connect(t, c.ListenAddrs())
	policy, at := "compact", "0"
	if _, err := b.Admin.CreateTopic(t.Context(), 1, 1, map[string]*string{"cleanup.policy": &policy, "delete.retention.ms": &at}, "a"); err != nil {
		t.Fatal(err)
	}
	keyed := func(key string, value []byte) { b.Produce(t, &kgo.Record{Topic: "a", Key: []byte(key), Value: value}) }
	for n, key := range []string{"first", "x", "y", "x", "z"} {
		keyed(key, []byte(kafkatest.Attempt(n)))
	}
	keyed("gone", nil)
	keyed("gone", nil)
	s := b.Open(t, "a")
	p := kafkatest.Plan(t, s, nil)
	if got := kafkatest.Read(t, s, p); got.Stats.Rows != 7 || got.Stats.Dropped[0].Rows != 2 {
		t.Errorf("%+v", got.Stats)
	}
	// The records after the plan's end are in an open transaction, so no committed record shows that the end has been
	// reached.
	x := kafkatest.Connect(t, b.Brokers, kgo.TransactionalID("open"))
	if err := x.Client.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	x.Produce(t, &kgo.Record{Topic: "a", Key: []byte("w"), Value: []byte(kafkatest.Attempt(9))})
	c.Compact()
	if got := kafkatest.Read(t, s, p); got.Stats.Rows != 4 || len(got.Events) != 4 {
		t.Errorf("%+v", got)
	}
	ends, err := b.Admin.ListEndOffsets(t.Context(), "a")
	if o, ok := ends.Lookup("a", 0); err != nil || !ok || o != (kadm.ListedOffset{Topic: "a", Timestamp: -1, Offset: 8, LeaderEpoch: o.LeaderEpoch}) {
		t.Errorf("%+v, %v", ends, err)
	}
}

// A broker that throttles a client may send any number of responses without records.
func TestKafka_WaitsWhileThrottled(t *testing.T) {
	t.Parallel()
	c, _, s := faulty(t)
	p := kafkatest.Plan(t, s, nil)
	left := 150                                                                         // enough throttled responses to exceed the timeout if they were treated as failures
	c.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) { //nolint:revive // kfake dictates the order of the results
		if c.KeepControl(); left == 0 {
			return nil, nil, false
		}
		left--
		response := r.ResponseKind().(*kmsg.FetchResponse)
		response.ThrottleMillis = 1
		return response, nil, true
	})
	if d := cmp.Diff(kafkatest.Answers(0, 6), kafkatest.Read(t, s, p).Events); d != "" || left != 0 {
		t.Errorf("%d left: %s", left, d)
	}
}

func TestKafka_RetriesMetadataRequests(t *testing.T) {
	t.Parallel()
	c, _, s := faulty(t)
	for _, f := range []kfake.Fault{
		{Keys: []kmsg.Key{kmsg.Metadata}, Err: kerr.LeaderNotAvailable},
		{Keys: []kmsg.Key{kmsg.Metadata}, Err: kerr.UnknownTopicOrPartition},
		{Keys: []kmsg.Key{kmsg.Metadata}, Err: kerr.CoordinatorLoadInProgress},
		{Keys: []kmsg.Key{kmsg.ListOffsets}, Err: kerr.OffsetNotAvailable},
		{Keys: []kmsg.Key{kmsg.OffsetForLeaderEpoch}, Err: kerr.FencedLeaderEpoch},
	} {
		f.Topic, f.Count = "a", 2
		h := c.Fault(f)
		if d := cmp.Diff(kafkatest.Answers(0, 6), kafkatest.Read(t, s, kafkatest.Plan(t, s, nil)).Events); d != "" || h.Hits() != 2 {
			t.Errorf("%v, %d times: %s", f.Err, h.Hits(), d)
		}
	}
}

// Kafka before 2.8 has no topic ids. Some later clusters have them but omit them from the metadata.
func TestKafka_ReadsTopicsWithoutIDs(t *testing.T) {
	t.Parallel()
	mixed := kversion.Stable()
	mixed.SetMaxKeyVersion(int16(kmsg.Metadata), 9)
	for name, versions := range map[string]*kversion.Versions{"old": kversion.V2_7_0(), "mixed": mixed} {
		b := kafkatest.NewBroker(t, kfake.MaxVersions(versions))
		b.Create(t, "a", 1)
		b.Send(t, "a", 0, kafkatest.Attempts(0, 3)...)
		s := b.Open(t, "a")
		p := kafkatest.Plan(t, s, nil)
		if d := cmp.Diff(kafkatest.Answers(0, 3), kafkatest.Read(t, s, p).Events); d != "" || strings.Contains(string(p), `"id"`) {
			t.Errorf("%s: %s: %s", name, p, d)
		}
	}
}
