//go:build interop

package kafka_test

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"cohort/dataplane"
	"cohort/dataplane/settings"
	"cohort/dataplane/source/kafka"
	"cohort/dataplane/source/kafka/kafkatest"
	"cohort/dataplane/source/servers"
	"cohort/dataplane/support/host"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/table/logtest"
)

func TestInteropKafka_ReadsFromRealBroker(t *testing.T) {
	server := servers.StartKafka(t)
	for name, test := range map[string]func(*testing.T, *servers.Kafka){
		"transactions": kafkaTransactions, "retention": kafkaRetention, "anew": kafkaAnew, "compaction": kafkaCompaction, "login": kafkaLogins, "tls": loadTLS,
		"registry": kafkaRegistry, "quota": kafkaQuota, "token": kafkaToken,
	} {
		t.Run(name, func(t *testing.T) { test(t, server) })
	}
}

// kafkaTransactions compares incremental reads with a full read. It uses committed and aborted transactions on several
// partitions, some of them at the end of the log.
func kafkaTransactions(t *testing.T, server *servers.Kafka) {
	b := kafkatest.Connect(t, []string{server.Plain})
	b.Create(t, "tx", 3)
	s := b.Open(t, "tx")
	x := kafkatest.Connect(t, b.Brokers, kgo.TransactionalID("tx"))
	var last json.RawMessage
	var parts, want []dataplane.Event
	n := 0
	for round := range 12 {
		partition, values := int32(round%3), kafkatest.Attempts(n, n+50)
		switch round % 4 {
		case 0:
			b.Send(t, "tx", partition, values...)
			want = append(want, kafkatest.Answers(n, n+50)...)
		case 1, 2:
			x.Transact(t, "tx", partition, kgo.TryCommit, values...)
			want = append(want, kafkatest.Answers(n, n+50)...)
		case 3:
			x.Transact(t, "tx", partition, kgo.TryAbort, values...)
		}
		n += 50
		b.Settle(t, "tx")
		last = kafkatest.Plan(t, s, last)
		parts = append(parts, kafkatest.Read(t, s, last).Events...)
	}
	// An open transaction hides its own records and all later records in its partition.
	if err := x.Client.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	x.Send(t, "tx", 0, kafkatest.Attempts(n, n+10)...)
	b.Send(t, "tx", 0, kafkatest.Attempts(n+10, n+20)...)
	if p, more, err := s.Plan(t.Context(), last); more || err != nil || string(p) != string(last) {
		t.Errorf("an open transaction is new: %v", err)
	}
	if err := x.Client.EndTransaction(t.Context(), kgo.TryAbort); err != nil {
		t.Fatal(err)
	}
	b.Settle(t, "tx")
	want = append(want, kafkatest.Answers(n+10, n+20)...)
	parts = append(parts, kafkatest.Read(t, s, kafkatest.Plan(t, s, last)).Events...)
	full := kafkatest.Read(t, s, kafkatest.Plan(t, s, nil)).Events
	for _, all := range [][]dataplane.Event{want, parts, full} {
		slices.SortFunc(all, logtest.CompareEvents)
	}
	if d := cmp.Diff(want, parts); d != "" {
		t.Error("increments: " + d)
	}
	if d := cmp.Diff(want, full); d != "" {
		t.Error("full: " + d)
	}
}

func kafkaRetention(t *testing.T, server *servers.Kafka) {
	b := kafkatest.Connect(t, []string{server.Plain})
	b.Create(t, "old", 2)
	s := b.Open(t, "old")
	b.Send(t, "old", 1, kafkatest.Attempts(0, 10)...)
	first := kafkatest.Plan(t, s, nil)
	b.Retain(t, "old", 1, 5)
	var k kafkatest.Taken
	kafkatest.Refused(t, s.Read(t.Context(), first, k.Reader(kafkatest.Columns())), "kafka old/1", "offset 0 is needed", "retention has deleted the offsets below 5")
	b.Retain(t, "old", 1, 10)
	if p, more, err := s.Plan(t.Context(), first); more || err != nil || string(p) != string(first) {
		t.Errorf("what was read may go: %v, %v", more, err)
	}
	b.Send(t, "old", 1, kafkatest.Attempts(10, 20)...)
	if d := cmp.Diff(kafkatest.Answers(10, 20), kafkatest.Read(t, s, kafkatest.Plan(t, s, first)).Events); d != "" {
		t.Error(d)
	}
	b.Retain(t, "old", 1, 15)
	_, _, err := s.Plan(t.Context(), first)
	kafkatest.Refused(t, err, "kafka old/1", "offset 10 is needed", "below 15")

	// Retention deletes records during a read.
	b.Create(t, "going", 1)
	b.SendMuch(t, "going", 0)
	s = b.Open(t, "going")
	r := k.Reader(kafkatest.Columns())
	r.Emit = func(dataplane.Event) error {
		if r.Stats.Kept == 1 {
			b.Retain(t, "going", 0, kafkatest.Much-1)
		}
		return nil
	}
	kafkatest.Refused(t, s.Read(t.Context(), kafkatest.Plan(t, s, nil), r), "kafka going/0", "is needed", fmt.Sprint("below ", kafkatest.Much-1))
}

func kafkaAnew(t *testing.T, server *servers.Kafka) {
	b := kafkatest.Connect(t, []string{server.Plain})
	s := b.Open(t, "anew")
	_, _, err := s.Plan(t.Context(), nil)
	kafkatest.Refused(t, err, "kafka anew", "no such topic")
	b.Create(t, "anew", 1)
	b.Send(t, "anew", 0, kafkatest.Attempts(0, 3)...)
	first := kafkatest.Plan(t, s, nil)
	if _, err := b.Admin.DeleteTopics(t.Context(), "anew"); err != nil {
		t.Fatal(err)
	}
	again := kafkatest.Connect(t, b.Brokers)
	again.Create(t, "anew", 1)
	again.Send(t, "anew", 0, kafkatest.Attempts(5, 10)...)
	_, _, err = s.Plan(t.Context(), first)
	kafkatest.Refused(t, err, "kafka anew/0", "recreated")
	var k kafkatest.Taken
	kafkatest.Refused(t, s.Read(t.Context(), first, k.Reader(kafkatest.Columns())), "kafka anew/0", "recreated")
}

// kafkaCompaction rereads a plan after some of its records have been compacted away.
func kafkaCompaction(t *testing.T, server *servers.Kafka) {
	b := kafkatest.Connect(t, []string{server.Plain})
	config := map[string]*string{}
	for key, value := range map[string]string{
		"cleanup.policy": "compact", "delete.retention.ms": "0", "min.cleanable.dirty.ratio": "0", "segment.ms": "100", "max.compaction.lag.ms": "100",
	} {
		config[key] = &value
	}
	if _, err := b.Admin.CreateTopic(t.Context(), 1, 1, config, "compact"); err != nil {
		t.Fatal(err)
	}
	for n := range 20 {
		b.Produce(t, &kgo.Record{Topic: "compact", Key: fmt.Append(nil, "k", n%2), Value: []byte(kafkatest.Attempt(n))})
	}
	b.Produce(t, &kgo.Record{Topic: "compact", Key: []byte("k1")})
	s := b.Open(t, "compact")
	p := kafkatest.Plan(t, s, nil)
	// The log cleaner first removes superseded records, and then the tombstone at the end of the plan.
	n := 100
	poll.Until(t, "the tombstone is removed", func() bool {
		b.Produce(t, &kgo.Record{Topic: "compact", Key: []byte("other"), Value: []byte(kafkatest.Attempt(n))})
		n++
		return len(kafkatest.Read(t, s, p).Stats.Dropped) == 0
	})
	got := kafkatest.Read(t, s, p)
	if want := kafkatest.Answered(18); !slices.Contains(got.Events, want) || slices.Contains(got.Events, kafkatest.Answered(19)) {
		t.Errorf("the last of a key is gone, or a deleted one is there: %+v", got.Events)
	}
}

func kafkaLogins(t *testing.T, server *servers.Kafka) {
	b := kafkatest.Connect(t, []string{server.Plain})
	b.Create(t, "login", 1)
	b.Send(t, "login", 0, kafkatest.Attempts(0, 3)...)
	t.Setenv("COHORT_TEST_USER", servers.KafkaUser)
	t.Setenv("COHORT_TEST_PASSWORD", servers.KafkaPassword)
	wrong := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(wrong, []byte("wrong sesame\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, mechanism := range []string{"plain", "scram-sha-256", "scram-sha-512"} {
		spec := settings.Kafka{Brokers: []string{server.SASL}, Topics: []string{"login"}, SASL: settings.SASL{
			Mechanism: mechanism, User: "env:COHORT_TEST_USER", Password: "env:COHORT_TEST_PASSWORD",
		}}
		s := kafkatest.Open(t, spec)
		if d := cmp.Diff(kafkatest.Answers(0, 3), kafkatest.Read(t, s, kafkatest.Plan(t, s, nil)).Events); d != "" {
			t.Errorf("%s: %s", mechanism, d)
		}
		spec.SASL.Password = "file:" + wrong
		// A source that retried the rejected login would run until ctx expires, and return the context's error.
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		_, _, err := kafka.Limit(kafkatest.Open(t, spec), time.Hour).Plan(ctx, nil)
		cancel()
		kafkatest.Refused(t, err, "kafka: login refused (SASL)")
		if strings.Contains(err.Error(), "sesame") || strings.Contains(err.Error(), servers.KafkaUser) {
			t.Errorf("%s: the error reveals the credentials: %v", mechanism, err)
		}
		spec.SASL = settings.SASL{}
		kafkatest.Says(t, Outage(t, spec, "login"), "kafka: ", "login")
	}
}

// kafkaRegistry reads a topic that mixes Avro and JSON.
func kafkaRegistry(t *testing.T, server *servers.Kafka) {
	b := kafkatest.Connect(t, []string{server.Plain})
	b.Create(t, "avro", 1)
	b.Send(t, "avro", 0, avroAttempt(t, 0), withSchema(jsonID, kafkatest.Attempt(1)), kafkatest.Attempt(2))
	_, registry := newRegistry(t)
	s := kafkatest.Open(t, settings.Kafka{Brokers: b.Brokers, Topics: []string{"avro"}, Registry: registry})
	if d := cmp.Diff(kafkatest.Answers(0, 3), kafkatest.Read(t, s, kafkatest.Plan(t, s, nil)).Events); d != "" {
		t.Error(d)
	}
}

// kafkaQuota exceeds the client's quota, so that the broker throttles it for longer than the source's timeout.
func kafkaQuota(t *testing.T, server *servers.Kafka) {
	b := kafkatest.Connect(t, []string{server.Plain})
	b.Create(t, "quota", 1)
	for n := range 60 {
		b.Send(t, "quota", 0, fmt.Sprintf(`{"pad":%q,%s`, strings.Repeat("x", 100_000), kafkatest.Attempt(n)[1:]))
	}
	client := "cohort"
	limit := func(op kadm.AlterClientQuotaOp) {
		t.Helper()
		entity := kadm.ClientQuotaEntity{{Type: "client-id", Name: &client}}
		if _, err := b.Admin.AlterClientQuotas(t.Context(), []kadm.AlterClientQuotaEntry{{Entity: entity, Ops: []kadm.AlterClientQuotaOp{op}}}); err != nil {
			t.Fatal(err)
		}
	}
	const rate = "consumer_byte_rate"
	limit(kadm.AlterClientQuotaOp{Key: rate, Value: 1 << 19})
	defer limit(kadm.AlterClientQuotaOp{Key: rate, Remove: true})
	s := kafka.Limit(b.Open(t, "quota"), 2*time.Second)
	if d := cmp.Diff(kafkatest.Answers(0, 60), kafkatest.Read(t, s, kafkatest.Plan(t, s, nil)).Events); d != "" {
		t.Error(d)
	}
}

// kafkaToken logs in with an unsigned token, which a broker accepts by default.
func kafkaToken(t *testing.T, server *servers.Kafka) {
	b := kafkatest.Connect(t, []string{server.Plain})
	b.Create(t, "token", 1)
	b.Send(t, "token", 0, kafkatest.Attempts(0, 3)...)
	token := func(end time.Time) string {
		encode := base64.RawURLEncoding.EncodeToString
		return encode([]byte(`{"alg":"none"}`)) + "." + encode(fmt.Appendf(nil, `{"sub":"reader","iat":%d,"exp":%d}`, end.Add(-2*time.Hour).Unix(), end.Unix())) + "."
	}
	spec := settings.Kafka{Brokers: []string{server.SASL}, Topics: []string{"token"}, SASL: settings.SASL{
		Mechanism: "oauthbearer", Token: secretFile(t, token(time.Now().Add(time.Hour))),
		Extensions: &settings.SASLExtensions{"logicalCluster": "lkc-a", "identityPoolId": "pool-b"},
	}}
	s := kafkatest.Open(t, spec)
	if d := cmp.Diff(kafkatest.Answers(0, 3), kafkatest.Read(t, s, kafkatest.Plan(t, s, nil)).Events); d != "" {
		t.Error(d)
	}
	spec.SASL.Token = secretFile(t, token(time.Now().Add(-time.Hour)))
	_, _, err := kafkatest.Open(t, spec).Plan(t.Context(), nil)
	kafkatest.Says(t, err, "kafka: login refused (SASL)", "source.kafka.sasl.token", "has expired")
}

func loadTLS(t *testing.T, server *servers.Kafka) {
	b := kafkatest.Connect(t, []string{server.Plain})
	b.Create(t, "tls", 1)
	b.Send(t, "tls", 0, kafkatest.Attempts(0, 3)...)
	spec := settings.Kafka{Brokers: []string{server.TLS}, Topics: []string{"tls"}, TLS: settings.TLS{
		Enabled: true, CA: server.ID.CA, Cert: server.ID.Cert, Key: server.ID.Key, ServerName: "localhost",
	}}
	s := kafkatest.Open(t, spec)
	if d := cmp.Diff(kafkatest.Answers(0, 3), kafkatest.Read(t, s, kafkatest.Plan(t, s, nil)).Events); d != "" {
		t.Error(d)
	}
	fails := func(change func(*settings.Kafka), want string) {
		t.Helper()
		other := spec
		change(&other)
		kafkatest.Says(t, Outage(t, other, want), "kafka: ", want)
	}
	fails(func(s *settings.Kafka) { s.TLS.CA = kafkatest.NewIdentity(t).CA }, "TLS failed: the broker's certificate is not signed by a CA")
	fails(func(s *settings.Kafka) { s.TLS.Cert, s.TLS.Key = "", "" }, "TLS failed: the broker refused")
	fails(func(s *settings.Kafka) { s.TLS.ServerName = "" }, "TLS failed: the broker's certificate is for another host")
	fails(func(s *settings.Kafka) { s.TLS = settings.TLS{} }, "TLS failed: the broker requires TLS")
	fails(func(s *settings.Kafka) { s.Brokers = []string{server.Plain} }, "TLS")
}

// TestInteropKafka_MeasuresReadRate measures how fast events are read, mapped and masked, and how much CPU time the reader uses.
func TestInteropKafka_MeasuresReadRate(t *testing.T) {
	servers.SkipMeasurement(t)
	n := servers.Events(t)
	server := servers.StartKafka(t)
	start := time.Now()
	server.Load(t, "rate", 4, n, func(k int) []byte { return []byte(kafkatest.Attempt(k)) })
	t.Logf("loaded %d events at %.0f a second", n, float64(n)/time.Since(start).Seconds())
	s := kafkatest.Open(t, settings.Kafka{Brokers: []string{server.Plain}, Topics: []string{"rate"}})
	p := kafkatest.Plan(t, s, nil)
	var k kafkatest.Taken
	r := k.Reader(kafkatest.Columns())
	r.Emit = func(dataplane.Event) error { return nil }
	before := host.CPUTime()
	start = time.Now()
	if err := s.Read(t.Context(), p, r); err != nil {
		t.Fatal(err)
	}
	took := time.Since(start)
	if r.Stats.Kept != int64(n) {
		t.Errorf("%+v", r.Stats)
	}
	used := host.CPUTime() - before
	t.Logf("read %d events at %.0f a second; the reader used %.2f cores, %.2f µs an event", n, float64(n)/took.Seconds(),
		used.Seconds()/took.Seconds(), used.Seconds()/float64(n)*1e6)
}
