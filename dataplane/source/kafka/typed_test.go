package kafka_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/sr"

	"cohort/dataplane/settings"
	"cohort/dataplane/source/kafka/kafkatest"
	"cohort/dataplane/table/schema"
)

func TestKafka_UnwrapsConnectEnvelopes(t *testing.T) {
	t.Parallel()
	b := kafkatest.NewBroker(t)
	b.Create(t, "a", 1)
	b.Create(t, "plain", 1)
	for k := range 3 {
		b.Send(t, "plain", 0, kafkatest.Attempt(k))
		b.Send(t, "a", 0, `{"schema":null,"payload":`+kafkatest.Attempt(k)+`}`)
	}
	var got []kafkatest.Taken
	for _, topic := range []string{"plain", "a"} {
		s := kafkatest.Open(t, settings.Kafka{Brokers: b.Brokers, Topics: []string{topic}})
		got = append(got, kafkatest.Read(t, s, kafkatest.Plan(t, s, nil)))
	}
	if d := cmp.Diff(got[0], got[1]); d != "" || len(got[0].Events) != 3 {
		t.Error(d)
	}
}

// A time whose type has no zone is interpreted in data.columns.time_zone. Datasets that were first extracted below
// feature level 10 use UTC.
func TestKafka_ReadsLocalTimesInConfiguredZone(t *testing.T) {
	t.Parallel()
	registry, spec := newRegistry(t)
	const localID = 7
	text := strings.Replace(strings.Replace(attemptSchema, "timestamp-micros", "local-timestamp-micros", 1), `"User"`, `"string"`, 1)
	registry.SeedSchema("local-value", 1, localID, sr.Schema{Schema: text})
	raw, err := avro.MustParse(text).Encode(map[string]any{
		"id": int64(1), "user": "u", "item": "i", "skill": "k", "right": true, "at": time.Date(2026, 7, 1, 10, 0, 0, 0, time.UTC), "ms": nil,
	})
	if err != nil {
		t.Fatal(err)
	}
	b := kafkatest.NewBroker(t)
	b.Create(t, "a", 1)
	b.Send(t, "a", 0, withSchema(localID, string(raw)))
	for rules, hour := range map[schema.Rules]int{schema.NewestRules: 14, schema.FormRules: 10} {
		s := kafkatest.Open(t, settings.Kafka{Brokers: b.Brokers, Topics: []string{"a"}, Registry: spec})
		c := kafkatest.Columns()
		c.Student, c.TimeZone = "user", "America/New_York"
		var k kafkatest.Taken
		r := k.Reader(c)
		r.Rules = rules
		if err := s.Read(t.Context(), kafkatest.Plan(t, s, nil), r); err != nil {
			t.Fatal(err)
		}
		if len(k.Events) != 1 || time.UnixMicro(k.Events[0].Time).UTC().Hour() != hour {
			t.Errorf("rules %d: %+v, %+v", rules, k.Events, k.Rejects)
		}
	}
}
