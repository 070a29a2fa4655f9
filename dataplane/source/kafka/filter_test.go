package kafka_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"cohort/dataplane/settings"
	"cohort/dataplane/source/kafka/kafkatest"
)

func TestKafka_FiltersRecordsThatAreNotAnswers(t *testing.T) {
	t.Parallel()
	const (
		loginID     = 9
		loginSchema = `{"type":"record","name":"Login","fields":[{"name":"type","type":"string"}]}`
		login       = `{"user":{"id":"u1"},"at":5,"type":"login"}`
		avroLogin   = "\x0alogin"
	)
	registry, spec := newRegistry(t)
	registry.SeedSchema("login", 1, loginID, sr.Schema{Schema: loginSchema})
	broker := kafkatest.NewBroker(t)
	envelope := func(payload string) string { return `{"schema":{"type":"struct"},"payload":` + payload + "}" }
	answer := kafkatest.Attempt(0)
	ofValue := []settings.Filter{
		{Column: "type", Drop: []string{"login"}},
		{Column: "right", Drop: []string{""}},
		{Column: "skill", Keep: []string{"k0"}},
	}
	ofRecord := []settings.Filter{{Column: "$header.type", Keep: []string{"answer"}}, {Column: "$key", Drop: []string{"other"}}}

	for topic, c := range map[string]struct {
		answer, other, schemaHeader string
		rejected                    int64 // with a filter on the value
	}{
		"json":            {answer: answer, other: login},
		"object-as-item":  {answer: answer, other: `{"user":{"id":"u1"},"item":{"page":1},"type":"login"}`},
		"connect":         {answer: envelope(answer), other: envelope(login)},
		"json-schema":     {answer: withSchema(jsonID, answer), other: withSchema(jsonID, login)},
		"avro":            {answer: avroAttempt(t, 0), other: withSchema(loginID, avroLogin)},
		"avro-header":     {answer: avroAttempt(t, 0), other: avroLogin, schemaHeader: withSchema(loginID, "")},
		"truncated":       {answer: answer, other: `{"type":"login",`, rejected: 1},
		"answer-no-time":  {answer: answer, other: `{"user":{"id":"u1"},"skill":["k1","k0"],"right":true}`, rejected: 1},
		"object-as-right": {answer: answer, other: `{"user":{"id":"u1"},"skill":"k0","right":{"a":1},"at":5}`, rejected: 1},
	} {
		other := &kgo.Record{Topic: topic, Key: []byte("other"), Value: []byte(c.other)}
		if c.schemaHeader != "" {
			other.Headers = []kgo.RecordHeader{{Key: "__value_schema_id", Value: []byte(c.schemaHeader)}}
		}
		broker.Create(t, topic, 1)
		broker.Produce(t, other, &kgo.Record{Topic: topic, Value: []byte(c.answer), Headers: []kgo.RecordHeader{{Key: "type", Value: []byte("answer")}}})
		s := kafkatest.Open(t, settings.Kafka{Brokers: broker.Brokers, Topics: []string{topic}, Registry: spec})
		plan := kafkatest.Plan(t, s, nil)
		expect := func(rejected int64, filters ...settings.Filter) {
			var taken kafkatest.Taken
			r := taken.Reader(kafkatest.Columns())
			r.SetFilters(filters)
			if err := s.Read(t.Context(), plan, r); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(kafkatest.Answers(0, 1), taken.Events); diff != "" {
				t.Errorf("%s with %v (-want +got):\n%s", topic, filters, diff)
			}
			if r.Stats.Rows != 2 || r.Stats.Rejected != rejected || int64(len(r.Stats.Dropped)) != 1-rejected {
				t.Errorf("%s with %v: got %+v, want %d rejected and %d dropped", topic, filters, r.Stats, rejected, 1-rejected)
			}
		}
		expect(1)
		for _, f := range ofValue {
			expect(c.rejected, f)
		}
		for _, f := range ofRecord {
			expect(0, f)
		}
	}
}
