package kafka_test

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"

	"cohort/dataplane/settings"
	"cohort/dataplane/source/kafka/kafkatest"
	"cohort/dataplane/table"
)

const (
	envelopeID = protobufID + 1 + iota
	flattenedID

	envelopeSchema = `{"type":"record","name":"Envelope","fields":[
{"name":"before","type":["null",{"type":"record","name":"Value","fields":[{"name":"id","type":"long"}]}]},
{"name":"after","type":["null","Value"]},{"name":"op","type":"string"}]}`
	flattenedSchema = `{"type":"record","name":"Value","fields":[{"name":"__deleted","type":["null","string"]}]}`
)

// attemptWith returns a valid answer with additional fields.
func attemptWith(fields string) string { return "{" + fields + "," + kafkatest.Attempt(1)[1:] }

func outcomeOf(s table.Stats) string {
	switch {
	case s.Rejected > 0:
		return "invalid"
	case len(s.Dropped) > 0:
		return s.Dropped[0].Reason
	}
	return "answer"
}

func TestRead_SkipsDeleteEvents(t *testing.T) {
	t.Parallel()
	registry, spec := newRegistry(t)
	registry.SeedSchema("envelope", 1, envelopeID, sr.Schema{Schema: envelopeSchema})
	registry.SeedSchema("flattened", 1, flattenedID, sr.Schema{Schema: flattenedSchema})
	b := kafkatest.NewBroker(t)
	const deletion = `{"before":{"id":1},"after":null,"op": "d"}`
	for topic, c := range map[string]struct{ value, want, wantOfOldPlan string }{
		"plain":          {deletion, table.DeleteEvent, "invalid"},
		"connect":        {`{"schema":{},"payload":` + deletion + `}`, table.DeleteEvent, "invalid"},
		"json-schema":    {withSchema(jsonID, deletion), table.DeleteEvent, "invalid"},
		"truncation":     {`{"source":{},"op":"t"}`, table.DeleteEvent, "invalid"},
		"flattened":      {attemptWith(`"__deleted":"true"`), table.DeleteEvent, "answer"},
		"avro":           {withSchema(envelopeID, "\x02\x02\x00\x02d"), table.DeleteEvent, "invalid"},
		"avro-flattened": {withSchema(flattenedID, "\x02\x08true"), table.DeleteEvent, "invalid"},
		"avro-corrupt":   {withSchema(envelopeID, "\x02\x02\x00\x02dx"), "invalid", "invalid"},
		"not-deleted":    {attemptWith(`"__deleted":"false","hint":"true"`), "answer", "answer"},
		"own-op-column":  {attemptWith(`"op":"d","source":"web"`), "answer", "answer"},
		"has-new-row":    {`{"source":{},"after":{},"op":"d"}`, "invalid", "invalid"},
		"empty-update":   {`{"before":{"id":"d"},"after":null,"op":"u"}`, "invalid", "invalid"},
		"cut-off":        {strings.TrimSuffix(deletion, "}"), "invalid", "invalid"},
	} {
		b.Create(t, topic, 1)
		b.Send(t, topic, 0, c.value)
		s := kafkatest.Open(t, settings.Kafka{Brokers: b.Brokers, Topics: []string{topic}, Registry: spec})
		plan := kafkatest.Plan(t, s, nil)
		old := asOldPlan(plan)
		if got := outcomeOf(kafkatest.Read(t, s, plan).Stats); got != c.want {
			t.Errorf("%s: got %q, want %q", topic, got, c.want)
		}
		if got := outcomeOf(kafkatest.Read(t, s, old).Stats); got != c.wantOfOldPlan {
			t.Errorf("%s with an old plan: got %q, want %q", topic, got, c.wantOfOldPlan)
		}
	}
}

// asOldPlan returns a plan as it was stored below feature level 26.
func asOldPlan(plan []byte) []byte {
	return bytes.Replace(plan, []byte(`,"reads_changes":true`), nil, 1)
}

func TestRead_RejectsOnlyRecordsWithUnsupportedSchema(t *testing.T) {
	t.Parallel()
	registry, spec := newRegistry(t)
	registry.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		isCustom := strings.HasSuffix(r.URL.Path, "/77")
		if isCustom {
			_, _ = io.WriteString(w, `{"schemaType":"XSD","schema":"<schema/>"}`)
		}
		return isCustom
	})
	b := kafkatest.NewBroker(t)
	b.Create(t, "a", 1)
	b.Send(t, "a", 0, withSchema(protobufID, "x"), withSchema(77, "x"), avroAttempt(t, 0))
	topic := settings.Kafka{Brokers: b.Brokers, Topics: []string{"a"}, Registry: spec}
	s := kafkatest.Open(t, topic)
	plan := kafkatest.Plan(t, s, nil)
	got := kafkatest.Read(t, s, plan)
	if len(got.Events) != 1 || len(got.Rejects) != 2 {
		t.Errorf("got %+v, want 1 event and 2 invalid rows", got)
	}

	topic.Registry.Password = secretFile(t, "wrong sesame")
	err := kafkatest.Open(t, topic).Read(t.Context(), plan, got.Reader(kafkatest.Columns()))
	kafkatest.Refused(t, err, "refused the login")
}
