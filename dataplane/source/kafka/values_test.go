package kafka_test

import (
	"encoding/base64"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/source/kafka"
	"cohort/dataplane/source/kafka/kafkatest"
)

// Schema ids in the test registry.
const (
	avroID = iota + 1
	userID
	jsonID
	protobufID
)

const userSchema = `{"type":"record","name":"User","fields":[{"name":"id","type":"string"}]}`

const attemptSchema = `{"type":"record","name":"Attempt","fields":[
{"name":"id","type":"long"},{"name":"user","type":"User"},{"name":"item","type":["null","string"]},{"name":"skill","type":"string"},
{"name":"right","type":"boolean"},{"name":"at","type":{"type":"long","logicalType":"timestamp-micros"}},{"name":"ms","type":["null","long"]}]}`

// newRegistry returns a registry that holds the attempt schemas and requires a login.
func newRegistry(t testing.TB) (*srfake.Registry, settings.Registry) {
	t.Helper()
	r := srfake.New(srfake.WithAuth("Basic " + base64.StdEncoding.EncodeToString([]byte("reader:open sesame"))))
	t.Cleanup(r.Close)
	r.SeedSchema("user", 1, userID, sr.Schema{Schema: userSchema})
	r.SeedSchema("a-value", 1, avroID, sr.Schema{Schema: attemptSchema, References: []sr.SchemaReference{{Name: "User", Subject: "user", Version: 1}}})
	r.SeedSchema("json-value", 1, jsonID, sr.Schema{Schema: `{"type":"object"}`, Type: sr.TypeJSON})
	r.SeedSchema("proto-value", 1, protobufID, sr.Schema{Schema: `syntax = "proto3"; message A {}`, Type: sr.TypeProtobuf})
	return r, settings.Registry{URL: r.URL(), User: secretFile(t, "reader"), Password: secretFile(t, "open sesame")}
}

// secretFile writes a secret to a file and returns a reference to it.
func secretFile(t testing.TB, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(path, []byte(text+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return "file:" + path
}

// withSchema prefixes value with a schema id, as a registry's serializers do.
func withSchema(id byte, value string) string { return "\x00\x00\x00\x00" + string(id) + value }

// avroAttempt returns attempt n encoded in Avro.
func avroAttempt(t testing.TB, n int) string {
	t.Helper()
	var cache avro.SchemaCache
	if _, err := cache.Parse(userSchema); err != nil {
		t.Fatal(err)
	}
	schema, err := cache.Parse(attemptSchema)
	if err != nil {
		t.Fatal(err)
	}
	e := kafkatest.Answered(n)
	raw, err := schema.Encode(map[string]any{
		"id": int64(n), "user": map[string]any{"id": "u" + string(rune('0'+n%7))}, "item": e.Item, "skill": e.Skill,
		"right": e.Correct, "at": time.UnixMicro(e.Time), "ms": e.Elapsed,
	})
	if err != nil {
		t.Fatal(err)
	}
	return withSchema(avroID, string(raw))
}

func TestKafka_DecodesValuesWithSchemaRegistry(t *testing.T) {
	t.Parallel()
	registry, spec := newRegistry(t)
	b := kafkatest.NewBroker(t)
	b.Create(t, "a", 1)
	b.Send(t, "a", 0, avroAttempt(t, 0), withSchema(jsonID, kafkatest.Attempt(1)), kafkatest.Attempt(2), avroAttempt(t, 3),
		withSchema(99, "x"), withSchema(avroID, "\x02"), "\x00\x01", withSchema(jsonID, "x"))
	open := func(spec settings.Registry) *kafka.Source {
		return kafkatest.Open(t, settings.Kafka{Brokers: b.Brokers, Topics: []string{"a"}, Registry: spec})
	}
	s := open(spec)
	// A registry outage ends the read, unless it is short.
	var failures atomic.Int64
	failures.Store(1 << 40)
	registry.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
		down := failures.Add(-1) >= 0
		if down {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		return down
	})
	p := kafkatest.Plan(t, s, nil)
	var k kafkatest.Taken
	var input *dataplane.InputError
	err := kafka.Limit(s, 300*time.Millisecond).Read(t.Context(), p, k.Reader(kafkatest.Columns()))
	for limit := time.Second; failures.Load() == 1<<40 && limit < time.Minute; limit *= 2 { // a busy machine may time out before it contacts the registry
		err = kafka.Limit(s, limit).Read(t.Context(), p, k.Reader(kafkatest.Columns()))
	}
	if kafkatest.Says(t, err, "kafka: the schema registry responded with status 503"); errors.As(err, &input) || len(k.Rejects) > 0 {
		t.Errorf("%v, %d rejects: an outage is a fault of rows, or final", err, len(k.Rejects))
	}
	failures.Store(2)
	kafka.Limit(s, time.Minute)
	got := kafkatest.Read(t, s, p)
	if d := cmp.Diff(kafkatest.Answers(0, 4), got.Events); d != "" {
		t.Error(d)
	}
	want := []lake.Reject{
		{At: "a/0, offset 4", Reason: "the value names schema 99, which the registry does not have"},
		{At: "a/0, offset 5", Reason: "the value does not match its schema in the registry"},
		{At: "a/0, offset 6", Reason: "the value begins with a zero byte, but no id of a schema follows"},
		{At: "a/0, offset 7", Reason: "the value is not JSON: no value at byte 0"},
	}
	if d := cmp.Diff(want, got.Rejects); d != "" {
		t.Error(d)
	}
	none := kafkatest.Read(t, open(settings.Registry{}), p)
	if len(none.Events) != 1 || none.Rejects[0].Reason != "the value begins with a zero byte, like those of a schema registry: set source.kafka.registry" {
		t.Errorf("without a registry: %+v", none)
	}
	wrong, web := spec, spec
	wrong.Password, web.URL = secretFile(t, "wrong sesame"), spec.URL+"/elsewhere"
	kafkatest.Refused(t, open(wrong).Read(t.Context(), p, k.Reader(kafkatest.Columns())), "source.kafka.registry", "refused the login")
	kafkatest.Refused(t, open(web).Read(t.Context(), p, k.Reader(kafkatest.Columns())), "source.kafka.registry.url", "does not point to a schema registry")

	b.Send(t, "a", 0, withSchema(protobufID, "x"))
	old := asOldPlan(kafkatest.Plan(t, s, p))
	kafkatest.Refused(t, s.Read(t.Context(), old, k.Reader(kafkatest.Columns())), "kafka a", "Protobuf, which is not supported", "Avro")
}

func TestSchemaRegistry_TrustsBrokersCA(t *testing.T) {
	t.Parallel()
	registry, spec := newRegistry(t)
	id := kafkatest.NewIdentity(t)
	server := httptest.NewUnstartedServer(registry.Handler())
	server.TLS = id.Config(t) // this configuration also requires a client certificate
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	spec.URL = strings.Replace(server.URL, "127.0.0.1", "localhost", 1)
	b := kafkatest.NewBroker(t)
	b.Create(t, "a", 1)
	b.Send(t, "a", 0, avroAttempt(t, 0))
	k := settings.Kafka{Brokers: b.Brokers, Topics: []string{"a"}, Registry: spec, TLS: settings.TLS{CA: id.CA, Cert: id.Cert, Key: id.Key}}
	s := kafkatest.Open(t, k)
	p := kafkatest.Plan(t, s, nil)
	if d := cmp.Diff(kafkatest.Answers(0, 1), kafkatest.Read(t, s, p).Events); d != "" {
		t.Error(d)
	}
	k.TLS.CA = kafkatest.NewIdentity(t).CA
	var got kafkatest.Taken
	kafkatest.Refused(t, kafkatest.Open(t, k).Read(t.Context(), p, got.Reader(kafkatest.Columns())), "source.kafka.registry.url", "TLS failed", "source.kafka.tls.ca")
}

func TestKafka_MapsRecordMetadataToColumns(t *testing.T) {
	t.Parallel()
	b := kafkatest.NewBroker(t)
	b.Create(t, "a", 1)
	at := time.UnixMilli(1_700_000_000_123)
	value := []byte(`{"skill":"k","right":1}`)
	headers := []kgo.RecordHeader{{Key: "lesson", Value: []byte("old")}, {Key: "lesson", Value: []byte("i1")}}
	b.Produce(t, &kgo.Record{Topic: "a", Key: []byte("u1"), Value: value, Headers: headers, Timestamp: at},
		&kgo.Record{Topic: "a", Key: []byte("u1"), Value: value, Timestamp: at},
		&kgo.Record{Topic: "a", Key: []byte("\x00\x00\x00\x01"), Value: value, Timestamp: at},
		&kgo.Record{Topic: "a", Value: value, Timestamp: at})
	s := b.Open(t, "a")
	var k kafkatest.Taken
	c := settings.Columns{Student: "$key", Item: "$header.lesson", Skill: "skill", Correct: settings.Correct{Column: "right"}, Time: "$timestamp"}
	if err := s.Read(t.Context(), kafkatest.Plan(t, s, nil), k.Reader(c)); err != nil {
		t.Fatal(err)
	}
	e := dataplane.Event{Student: mask.New([]byte("key")).Mask("u1"), Skill: "k", Correct: true, Time: at.UnixMicro()}
	withItem := e
	withItem.Item = "i1"
	want := kafkatest.Taken{Events: []dataplane.Event{withItem, e}, Rejects: []lake.Reject{
		{At: "a/0, offset 2", Column: "$key", Reason: "holds a zero byte: only keys and headers that are texts are read"},
		{At: "a/0, offset 3", Column: "$key", Reason: "the student is empty"},
	}}
	if d := cmp.Diff(want, k, cmp.AllowUnexported(kafkatest.Taken{})); d != "" {
		t.Error(d)
	}
}

func TestKafka_SupportsColumnsPerTopic(t *testing.T) {
	t.Parallel()
	b := kafkatest.NewBroker(t)
	b.Create(t, "a", 1)
	b.Create(t, "b", 1)
	b.Send(t, "a", 0, kafkatest.Attempts(0, 2)...)
	b.Send(t, "b", 0, `{"id":2,"uid":"u2","item":"i2","skill":"k2","right":true,"ts":2.5,"ms":20}`, `{"uid":null,"skill":"k","right":true,"ts":1}`)
	s := kafkatest.Open(t, settings.Kafka{Brokers: b.Brokers, Topics: []string{"a", "b"}, Columns: map[string]settings.TopicColumns{"b": {Student: "uid", Time: "ts"}}})
	got := kafkatest.Read(t, s, kafkatest.Plan(t, s, nil))
	if d := cmp.Diff(kafkatest.Answers(0, 3), got.Events); d != "" {
		t.Error(d)
	}
	if d := cmp.Diff([]lake.Reject{{At: "b/0, offset 1", Column: "uid", Reason: "the student is empty"}}, got.Rejects); d != "" {
		t.Error(d)
	}
}
