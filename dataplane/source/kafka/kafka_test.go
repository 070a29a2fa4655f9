package kafka_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"pgregory.net/rapid"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
	"cohort/dataplane/source/kafka/kafkatest"
	"cohort/dataplane/table"
	"cohort/dataplane/table/logtest"
)

func TestKafka_PlanContinuesFromPreviousPlan(t *testing.T) {
	t.Parallel()
	b := kafkatest.NewBroker(t)
	b.Create(t, "a", 2)
	s := b.Open(t, "b", "a", "b")
	_, _, err := s.Plan(t.Context(), nil)
	kafkatest.Refused(t, err, "kafka b", "no such topic", `did you mean "a"`)
	b.Create(t, "b", 1)

	p, more, err := s.Plan(t.Context(), nil)
	if p != nil || more || err != nil {
		t.Fatalf("of nothing: %s, %v, %v", p, more, err)
	}
	b.Send(t, "a", 1, kafkatest.Attempts(0, 3)...)
	first := kafkatest.Plan(t, s, nil)
	again := kafkatest.Plan(t, s, nil)
	if d := cmp.Diff(string(first), string(again)); d != "" {
		t.Error(d)
	}
	if d := cmp.Diff(kafkatest.Answers(0, 3), kafkatest.Read(t, s, first).Events); d != "" {
		t.Error(d)
	}
	p, more, err = s.Plan(t.Context(), first)
	if string(p) != string(first) || more || err != nil {
		t.Errorf("nothing new: %s, %v, %v", p, more, err)
	}

	// Add records to a known partition, a new partition and another topic.
	b.Send(t, "a", 1, kafkatest.Attempts(3, 5)...)
	if _, err := b.Admin.CreatePartitions(t.Context(), 1, "a"); err != nil {
		t.Fatal(err)
	}
	kafkatest.Connect(t, b.Brokers).Send(t, "a", 2, kafkatest.Attempts(5, 6)...)
	b.Send(t, "b", 0, kafkatest.Attempts(6, 9)...)
	second := kafkatest.Plan(t, s, first)
	if d := cmp.Diff(kafkatest.Answers(3, 9), kafkatest.Read(t, s, second).Events); d != "" {
		t.Error(d)
	}
	if d := cmp.Diff(kafkatest.Answers(0, 3), kafkatest.Read(t, s, first).Events); d != "" {
		t.Error("an old plan reads something else: " + d)
	}

	// A topic that is no longer configured keeps its offsets in the plan.
	b.Send(t, "b", 0, kafkatest.Attempts(9, 10)...)
	b.Send(t, "a", 0, kafkatest.Attempts(10, 11)...)
	third := kafkatest.Plan(t, b.Open(t, "a"), second)
	if d := cmp.Diff(kafkatest.Answers(10, 11), kafkatest.Read(t, s, third).Events); d != "" {
		t.Error(d)
	}
	fourth := kafkatest.Plan(t, b.Open(t, "b"), third)
	if d := cmp.Diff(kafkatest.Answers(9, 10), kafkatest.Read(t, s, fourth).Events); d != "" {
		t.Error(d)
	}
	if a, b := strings.Index(string(fourth), `"a"`), strings.Index(string(fourth), `"b"`); a < 0 || a > b {
		t.Errorf("topics are not in order: %s", fourth)
	}
}

func TestKafka_PlanContainsOnlyPositions(t *testing.T) {
	t.Parallel()
	b := kafkatest.NewBroker(t)
	b.Create(t, "a", 2)
	b.Send(t, "a", 0, kafkatest.Attempts(0, 2)...)
	var got struct {
		Topics []struct {
			Topic      string
			ID         string
			Partitions []map[string]int
		}
	}
	if err := json.Unmarshal(kafkatest.Plan(t, b.Open(t, "a"), nil), &got); err != nil {
		t.Fatal(err)
	}
	want := []map[string]int{{"partition": 0, "start": 0, "end": 2, "epoch": 0}, {"partition": 1, "start": 0, "end": 0, "epoch": 0}}
	if d := cmp.Diff(want, got.Topics[0].Partitions); d != "" || got.Topics[0].Topic != "a" || len(got.Topics[0].ID) != 32 {
		t.Errorf("%+v: %s", got, d)
	}
}

func TestKafka_ReadsOnlyCommittedTransactions(t *testing.T) {
	t.Parallel()
	b := kafkatest.NewBroker(t)
	b.Create(t, "a", 1)
	s := b.Open(t, "a")
	x := kafkatest.Connect(t, b.Brokers, kgo.TransactionalID("x"))
	x.Transact(t, "a", 0, kgo.TryAbort, kafkatest.Attempts(100, 103)...)
	// Aborted records alone still produce a plan, which yields no rows.
	p := kafkatest.Plan(t, s, nil)
	if got := kafkatest.Read(t, s, p); len(got.Events) != 0 || got.Stats.Rows != 0 {
		t.Errorf("aborted: %+v", got)
	}
	x.Transact(t, "a", 0, kgo.TryCommit, kafkatest.Attempts(0, 3)...)
	x.Transact(t, "a", 0, kgo.TryAbort, kafkatest.Attempts(103, 105)...)
	b.Send(t, "a", 0, kafkatest.Attempts(3, 4)...)

	// An open transaction hides the records that follow it.
	if err := x.Client.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	x.Send(t, "a", 0, kafkatest.Attempts(4, 6)...)
	b.Send(t, "a", 0, kafkatest.Attempts(6, 7)...)
	p = kafkatest.Plan(t, s, p)
	if d := cmp.Diff(kafkatest.Answers(0, 4), kafkatest.Read(t, s, p).Events); d != "" {
		t.Error(d)
	}
	if _, more, err := s.Plan(t.Context(), p); more || err != nil {
		t.Errorf("an open transaction is new: %v", err)
	}
	if err := x.Client.EndTransaction(t.Context(), kgo.TryCommit); err != nil {
		t.Fatal(err)
	}
	x.Transact(t, "a", 0, kgo.TryAbort, kafkatest.Attempts(105, 107)...)
	if d := cmp.Diff(kafkatest.Answers(4, 7), kafkatest.Read(t, s, kafkatest.Plan(t, s, p)).Events); d != "" {
		t.Error(d)
	}
	if d := cmp.Diff(kafkatest.Answers(0, 7), kafkatest.Read(t, s, kafkatest.Plan(t, s, nil)).Events); d != "" {
		t.Error("full: " + d)
	}
}

func TestKafka_ReportsRecordsDeletedByRetention(t *testing.T) {
	t.Parallel()
	b := kafkatest.NewBroker(t)
	b.Create(t, "a", 2)
	s := b.Open(t, "a")
	b.Send(t, "a", 0, kafkatest.Attempts(0, 4)...)
	b.Send(t, "a", 1, kafkatest.Attempts(4, 8)...)
	first := kafkatest.Plan(t, s, nil)
	b.Retain(t, "a", 1, 1)
	var k kafkatest.Taken
	err := s.Read(t.Context(), first, k.Reader(kafkatest.Columns()))
	kafkatest.Refused(t, err, "kafka a/1", "offset 0 is needed", "retention has deleted the offsets below 1")
	if len(k.Events) != 0 {
		t.Errorf("%d events before the fault was seen", len(k.Events))
	}
	// Retention may delete records that have already been read.
	b.Retain(t, "a", 1, 4)
	b.Send(t, "a", 1, kafkatest.Attempts(8, 11)...)
	second := kafkatest.Plan(t, s, first)
	if d := cmp.Diff(kafkatest.Answers(8, 11), kafkatest.Read(t, s, second).Events); d != "" {
		t.Error(d)
	}
	b.Retain(t, "a", 1, 6)
	_, _, err = s.Plan(t.Context(), first)
	kafkatest.Refused(t, err, "kafka a/1", "offset 4 is needed", "below 6")
	if d := cmp.Diff(append(kafkatest.Answers(0, 4), kafkatest.Answers(10, 11)...), kafkatest.Read(t, s, kafkatest.Plan(t, s, nil)).Events); d != "" {
		t.Error("from the log's start: " + d)
	}
}

func TestKafka_ReportsRetentionDuringRead(t *testing.T) {
	t.Parallel()
	b := kafkatest.NewBroker(t)
	b.Create(t, "a", 1)
	s := b.Open(t, "a")
	b.SendMuch(t, "a", 0)
	var k kafkatest.Taken
	r := k.Reader(kafkatest.Columns())
	r.Emit = func(dataplane.Event) error {
		if r.Stats.Kept == 1 {
			b.Retain(t, "a", 0, kafkatest.Much-1)
		}
		return nil
	}
	kafkatest.Refused(t, s.Read(t.Context(), kafkatest.Plan(t, s, nil), r), "kafka a/0", "is needed", fmt.Sprint("below ", kafkatest.Much-1))
}

func TestKafka_ReportsRecreatedTopic(t *testing.T) {
	t.Parallel()
	b := kafkatest.NewBroker(t)
	b.Create(t, "a", 2)
	s := b.Open(t, "a")
	b.Send(t, "a", 1, kafkatest.Attempts(0, 4)...)
	first := kafkatest.Plan(t, s, nil)
	if _, err := b.Admin.DeleteTopics(t.Context(), "a"); err != nil {
		t.Fatal(err)
	}
	var k kafkatest.Taken
	kafkatest.Refused(t, s.Read(t.Context(), first, k.Reader(kafkatest.Columns())), "kafka a", "no such topic")
	b.Create(t, "a", 2)
	kafkatest.Connect(t, b.Brokers).Send(t, "a", 1, kafkatest.Attempts(10, 20)...) // more records than before, so offsets alone do not reveal the change
	_, _, err := s.Plan(t.Context(), first)
	kafkatest.Refused(t, err, "kafka a/", "recreated")
	kafkatest.Refused(t, s.Read(t.Context(), first, k.Reader(kafkatest.Columns())), "kafka a/1", "recreated")
	if len(k.Events) != 0 {
		t.Errorf("%d events of another topic", len(k.Events))
	}

	// For a plan without topic ids, only the offsets can be checked.
	old := json.RawMessage(`{"topics":[{"topic":"a","partitions":[{"partition":1,"start":4,"end":11}]}]}`)
	_, _, err = s.Plan(t.Context(), old)
	kafkatest.Refused(t, err, "kafka a/1", "offsets up to 11 are needed", "ends at 10")
	kafkatest.Refused(t, s.Read(t.Context(), old, k.Reader(kafkatest.Columns())), "kafka a/1", "offsets up to 11 are needed", "ends at 10")
	old = json.RawMessage(`{"topics":[{"topic":"a","partitions":[{"partition":2,"start":4,"end":11}]}]}`)
	_, _, err = s.Plan(t.Context(), old)
	kafkatest.Refused(t, err, "kafka a/2", "the partition no longer exists")
	kafkatest.Refused(t, s.Read(t.Context(), old, k.Reader(kafkatest.Columns())), "kafka a/2", "the partition no longer exists")
	old = json.RawMessage(`{"topics":[{"topic":"a","partitions":[{"partition":1,"start":4,"end":9}]}]}`)
	if d := cmp.Diff(kafkatest.Answers(14, 19), kafkatest.Read(t, s, old).Events); d != "" {
		t.Error(d)
	}
}

func TestKafka_RejectsCorruptPlan(t *testing.T) {
	t.Parallel()
	s := kafkatest.Open(t, settings.Kafka{Brokers: []string{"localhost:1"}, Topics: []string{"a"}})
	for _, p := range []string{
		`{`, `{"topics":[{"topic":"a","id":"xyz"}]}`, `{"topics":[{"topic":"a","id":"abcd"}]}`,
		`{"topics":[{"topic":"a","partitions":[{"partition":0,"start":3,"end":2}]}]}`,
	} {
		var k kafkatest.Taken
		kafkatest.Refused(t, s.Read(t.Context(), json.RawMessage(p), k.Reader(kafkatest.Columns())), "the plan is corrupt")
		_, _, err := s.Plan(t.Context(), json.RawMessage(p))
		kafkatest.Refused(t, err, "the plan is corrupt")
	}
}

func TestKafka_RejectsInvalidRecords(t *testing.T) {
	t.Parallel()
	b := kafkatest.NewBroker(t, kfake.BrokerConfigs(map[string]string{"message.max.bytes": "4194304"}))
	b = kafkatest.Connect(t, b.Brokers, kgo.ProducerBatchMaxBytes(4<<20))
	b.Create(t, "a", 1)
	s := b.Open(t, "a")
	b.Send(t, "a", 0, kafkatest.Attempt(0), `{"id":1,"user":{"id":"u1"},"skil":"k","right":true,"at":1}`, "no JSON", `[1]`, "{\"a\":\"\xff\"}",
		`{"id":1,"user":{"id":"u1"},"skill":{"id":3},"right":true,"at":1}`, `{"id":1,"user":{"id":null},"skill":"k","right":true,"at":1}`,
		`{"x":"`+strings.Repeat("x", dataplane.MaxLine)+`"}`, `{"user":{"id":1},"skill":null,"right":0,"at":1}`)
	b.Produce(t, &kgo.Record{Topic: "a", Key: []byte("k")}, &kgo.Record{Topic: "a", Value: []byte(kafkatest.Attempt(1))})
	p := kafkatest.Plan(t, s, nil)
	got := kafkatest.Read(t, s, p)
	want := kafkatest.Taken{
		Events: kafkatest.Answers(0, 2),
		Rejects: []lake.Reject{
			{At: "a/0, offset 1", Column: "skill", Reason: `no field "skill"; did you mean "skil"?`},
			{At: "a/0, offset 2", Reason: "the value is not JSON: no value at byte 0"},
			{At: "a/0, offset 3", Reason: "the value is not a JSON object"},
			{At: "a/0, offset 4", Reason: "the value is not UTF-8"},
			{At: "a/0, offset 5", Column: "skill", Reason: "holds an object, or a list of other values than texts and numbers: name the value in it, skill.id"},
			{At: "a/0, offset 6", Column: "user.id", Reason: "the student is empty"},
			{At: "a/0, offset 7", Reason: "the value has 1048584 bytes, more than 1048576"},
		},
		Stats: table.Stats{Rows: 11, Kept: 2, Rejected: 7, Dropped: []table.Drop{{Reason: "skill is empty", Rows: 1, At: "a/0, offset 8"}, {Reason: "tombstone", Rows: 1, At: "a/0, offset 9"}}},
	}
	if d := cmp.Diff(want, got, cmp.AllowUnexported(kafkatest.Taken{})); d != "" {
		t.Error(d)
	}
	// Without a Reject function, the first invalid row ends the read.
	var k kafkatest.Taken
	r := k.Reader(kafkatest.Columns())
	r.Reject = nil
	kafkatest.Refused(t, s.Read(t.Context(), p, r), `a/0, offset 1, column "skill"`, "did you mean")
}

func TestKafka_IncrementsEqualFullRead(t *testing.T) {
	t.Parallel()
	b := kafkatest.NewBroker(t)
	x := kafkatest.Connect(t, b.Brokers, kgo.TransactionalID("increments"))
	topics := 0
	rapid.Check(t, func(r *rapid.T) {
		topics++
		topic, partitions := fmt.Sprint("increments-", topics), rapid.Int32Range(1, 4).Draw(r, "partitions")
		b.Create(t, topic, partitions)
		s := b.Open(t, topic)
		var last json.RawMessage
		var parts, want []dataplane.Event
		extract := func() {
			p, more, err := s.Plan(t.Context(), last)
			if err != nil {
				r.Fatal(err)
			}
			if more {
				parts = append(parts, kafkatest.Read(t, s, p).Events...)
			} else if string(p) != string(last) {
				r.Fatal("nothing new, but another plan")
			}
			last = p
		}
		n := 0
		for range rapid.IntRange(1, 12).Draw(r, "steps") {
			size, to := rapid.IntRange(1, 5).Draw(r, "size"), rapid.Int32Range(0, partitions-1).Draw(r, "partition")
			switch values := kafkatest.Attempts(n, n+size); rapid.SampledFrom([]string{"send", "commit", "abort", "extract"}).Draw(r, "step") {
			case "send":
				b.Send(t, topic, to, values...)
				want = append(want, kafkatest.Answers(n, n+size)...)
			case "commit":
				x.Transact(t, topic, to, kgo.TryCommit, values...)
				want = append(want, kafkatest.Answers(n, n+size)...)
			case "abort":
				x.Transact(t, topic, to, kgo.TryAbort, values...)
			case "extract":
				extract()
			}
			n += size
		}
		extract()
		var full []dataplane.Event
		if p, more, err := s.Plan(t.Context(), nil); err != nil {
			r.Fatal(err)
		} else if more {
			full = kafkatest.Read(t, s, p).Events
		}
		for _, all := range [][]dataplane.Event{parts, full, want} {
			slices.SortFunc(all, logtest.CompareEvents)
		}
		if d := cmp.Diff(want, parts); d != "" {
			r.Error("increments: " + d)
		}
		if d := cmp.Diff(want, full); d != "" {
			r.Error("full: " + d)
		}
	})
}

func TestKafka_ReadsInOrderAndStopsOnErrorOrCancel(t *testing.T) {
	t.Parallel()
	b := kafkatest.NewBroker(t)
	b.Create(t, "a", 9)
	for k := range 9 {
		b.Send(t, "a", int32(k), kafkatest.Attempts(k*10, (k+1)*10)...)
	}
	s := b.Open(t, "a")
	p := kafkatest.Plan(t, s, nil)
	if d := cmp.Diff(kafkatest.Answers(0, 90), kafkatest.Read(t, s, p).Events); d != "" {
		t.Error(d)
	}
	stop := errors.New("stop")
	var k kafkatest.Taken
	r := k.Reader(kafkatest.Columns())
	r.Emit = func(dataplane.Event) error { return stop }
	if err := s.Read(t.Context(), p, r); !errors.Is(err, stop) {
		t.Error(err)
	}
	// A cancelled Read must fail, even if Emit returns nil.
	b.Create(t, "much", 1)
	b.SendMuch(t, "much", 0)
	all := b.Open(t, "much")
	part := kafkatest.Plan(t, all, nil)
	for range 10 {
		ctx, cancel := context.WithCancel(t.Context())
		r.Emit = func(dataplane.Event) error { cancel(); return nil }
		if err := all.Read(ctx, part, r); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.Read(ctx, p, k.Reader(kafkatest.Columns())); !errors.Is(err, context.Canceled) || len(k.Events) != 0 {
		t.Errorf("%v, %d events", err, len(k.Events))
	}
}
