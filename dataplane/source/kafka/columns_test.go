package kafka_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"cohort/dataplane/settings"
	"cohort/dataplane/source/kafka/kafkatest"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

// readValues sends values with the key "k" to a new topic, and reads the topic.
func readValues(t *testing.T, r *table.Reader, values ...string) {
	t.Helper()
	_, registry := newRegistry(t)
	broker := kafkatest.NewBroker(t)
	broker.Create(t, "a", 1)
	for _, value := range values {
		broker.Produce(t, &kgo.Record{Topic: "a", Key: []byte("k"), Value: []byte(value)})
	}
	s := kafkatest.Open(t, settings.Kafka{Brokers: broker.Brokers, Topics: []string{"a"}, Registry: registry})
	if err := s.Read(t.Context(), kafkatest.Plan(t, s, nil), r); err != nil {
		t.Fatal(err)
	}
}

func TestColumns_MeanTheSameAsInAFile(t *testing.T) {
	t.Parallel()
	const common = `"skill":"exact","SKILL":"other","a + b":"one key","day":"2024-03-01","clock":"10:00",`
	records := []string{
		`{` + common + `"Mail":"ann@x.org","user":{"Name":"ann"},"Score":3,"maxScore":4}`,
		`{` + common + `"Mail":null,"user":{"Name":"bo"},"Score":1,"maxScore":4}`,
		`{` + common + `"user":{"Name":"bo"},"Score":null,"maxScore":4}`,
	}
	columns := tabletest.ColumnsOf("mail || user || user.name", "a + b", "skill", "score + max_score", "day + clock")
	columns.Correct.Threshold = 0.5
	var file, topic kafkatest.Taken
	if err := table.ScanFile(t.Context(), tabletest.TextFile("log.json", strings.Join(records, "\n")), file.Reader(columns)); err != nil {
		t.Fatal(err)
	}
	readValues(t, topic.Reader(columns), records...)
	if len(topic.Events) != 2 {
		t.Errorf("got %d events, want 2", len(topic.Events))
	}
	if diff := cmp.Diff(file, topic); diff != "" {
		t.Errorf("(-file +topic):\n%s", diff)
	}
}

func TestColumns_MatchInEveryEncodingFromSourceRules(t *testing.T) {
	t.Parallel()
	values := []string{
		kafkatest.Attempt(0), avroAttempt(t, 1), withSchema(jsonID, kafkatest.Attempt(2)),
		`{"schema":{"type":"struct"},"payload":` + kafkatest.Attempt(3) + "}",
	}
	columns := kafkatest.Columns()
	columns.Student = "User.ID"
	columns.Item = "$header.item || ITEM"
	var current, old kafkatest.Taken
	readValues(t, current.Reader(columns), values...)
	if diff := cmp.Diff(kafkatest.Answers(0, 4), current.Events); diff != "" {
		t.Errorf("events (-want +got):\n%s", diff)
	}
	r := old.Reader(columns)
	r.Rules = schema.ColumnRules
	readValues(t, r, values...)
	if len(old.Rejects) != len(values) {
		t.Errorf("the earlier rules reject %d records, want %d", len(old.Rejects), len(values))
	}
}

func TestColumns_AreResolvedForEachRecord(t *testing.T) {
	t.Parallel()
	columns := tabletest.ColumnsOf("user", "set + number", "$key + skill", "right", "at")
	var taken kafkatest.Taken
	r := taken.Reader(columns)
	r.SetFilters([]settings.Filter{{Column: "type", Drop: []string{"login"}}})
	const common = `{"user":"u","right":1,"at":5,`
	readValues(t, r,
		common+`"Skill":"a","set":"s","number":1}`,
		common+`"Skill":"a","skill":"b"}`,
		common+`"Skill":"a","SKILL":"b"}`,
		common+`"Type":"login"}`,
	)
	var got []string
	for _, e := range taken.Events {
		got = append(got, e.Item+"|"+e.Skill)
	}
	for _, reject := range taken.Rejects {
		got = append(got, "invalid "+reject.Column)
	}
	if diff := cmp.Diff([]string{"s / 1|k / a", "|k / b", "invalid skill"}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestColumns_MayComeFromLookupFile(t *testing.T) {
	t.Parallel()
	columns := kafkatest.Columns()
	columns.Skill = "tags"
	file := tabletest.TextFile("items.csv", "item,tags\ni0,k0\n")
	lookup, err := table.ReadLookup(t.Context(), file, settings.Lookup{Take: []string{"tags"}}, columns)
	if err != nil {
		t.Fatal(err)
	}
	var taken kafkatest.Taken
	r := taken.Reader(columns)
	r.Lookup = lookup
	readValues(t, r, kafkatest.Attempt(0))
	if diff := cmp.Diff(kafkatest.Answers(0, 1), taken.Events); diff != "" {
		t.Errorf("events (-want +got):\n%s", diff)
	}
}
