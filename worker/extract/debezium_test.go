package extract

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"cohort/coordinator/jobfile"
	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// useDebeziumRecipe takes the columns from the first job file of the Kafka guide. With scores, it takes the mapping
// of `correct` from that guide's advice on scores.
func (p *topicPipeline) useDebeziumRecipe(withScores bool) {
	page, err := os.ReadFile("../../cli/docs/kafka.md")
	p.mustSucceed(err)
	_, recipe, _ := strings.Cut(string(page), "```yaml\n")
	recipe, _, _ = strings.Cut(recipe, "```")
	if withScores {
		advice := regexp.MustCompile(`correct: \{column: after\.score.*\}`).Find(page)
		recipe = regexp.MustCompile(`correct: .*`).ReplaceAllLiteralString(recipe, string(advice))
	}
	spec, err := jobfile.ParseSpec("kafka.md", []byte(recipe))
	p.mustSucceed(err)
	p.settings.Columns = spec.Data.Columns
}

// The file has the values that Debezium 3.0.8 wrote for PostgreSQL 15, without schemas: a snapshot of the rows 1 and 2, a transaction
// that inserts row 3 and corrects its outcome, the deletion of row 1 with its tombstone, and a truncation.
func TestDebeziumRecipe_AppliesUpdatesAndKeepsDeletedRows(t *testing.T) {
	t.Parallel()
	p := newTopicPipeline(t)
	p.useDebeziumRecipe(false)
	values, err := os.ReadFile("testdata/debezium.jsonl")
	p.mustSucceed(err)
	for value := range strings.Lines(string(values)) {
		record := &kgo.Record{Topic: "a", Key: []byte("key")}
		if value != "null\n" {
			record.Value = []byte(value)
		}
		p.broker.Produce(t, record)
	}
	p.expect(topicRun{}, "")
	if diff := cmp.Diff(map[string]bool{"1": true, "2": false, "3": true}, p.outcomes()); diff != "" {
		t.Errorf("the outcomes differ (-want +got):\n%s", diff)
	}
	p.expectWarning("delete events (2 so far)", true)
	p.expectWarning("fresh", false)
}

// produceChange sends a change event for a row. grade is the row's outcome, as a field of a JSON object.
func (p *topicPipeline) produceChange(op string, row, at int, grade string) {
	const event = `{"after":{"id":%d,"user_id":7,"problem_id":%[1]d,"skill_id":5,%s,"answered_at":"2026-03-02T09:0%[1]d:00Z"},` +
		`"op":%[3]q,"ts_us":%d}`
	p.broker.Produce(p.t, &kgo.Record{Topic: "a", Value: fmt.Appendf(nil, event, row, grade, op, at)})
}

func TestDebeziumRecipe_WaitsForRowsThatAreGradedLater(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name                   string
		withScores             bool
		right, wrong, ungraded string
	}{
		{name: "boolean", right: `"correct":true`, wrong: `"correct":false`, ungraded: `"correct":null`},
		{name: "numeric", withScores: true, right: `"score":"0.75"`, wrong: `"score":"0.25"`, ungraded: `"score":null`},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			p := newTopicPipeline(t)
			p.useDebeziumRecipe(c.withScores)
			p.produceChange("c", 1, 1, c.wrong)
			p.produceChange("c", 2, 2, c.ungraded)
			p.produceChange("c", 3, 3, c.ungraded)
			p.produceChange("c", 4, 4, c.right)
			p.expect(topicRun{}, "")
			p.expectAnswers(2)

			p.produceChange("u", 2, 5, c.right)
			p.expect(topicRun{}, "")
			if diff := cmp.Diff(map[string]bool{"1": false, "2": true, "4": true}, p.outcomes()); diff != "" {
				t.Errorf("the outcomes differ (-want +got):\n%s", diff)
			}
		})
	}
}

// A platform that merges two questions updates the item of each affected row.
func TestDebeziumRecipe_MovesAnAnswerToItsNewItem(t *testing.T) {
	t.Parallel()
	p := newTopicPipeline(t)
	p.useDebeziumRecipe(false)
	p.produceChange("c", 1, 1, `"correct":true`)
	p.produceChange("c", 2, 2, `"correct":false`)
	p.expect(topicRun{}, "")

	const update = `{"after":{"id":2,"user_id":7,"problem_id":1,"skill_id":5,"correct":false,"answered_at":"2026-03-02T09:02:00Z"},` +
		`"op":"u","ts_us":3}`
	p.broker.Produce(t, &kgo.Record{Topic: "a", Value: []byte(update)})
	p.expect(topicRun{}, "")

	var got []string
	err := lake.ReadEvents(t.Context(), p.env.Blobs, p.result.ID, func(e dataplane.Event) error {
		got = append(got, fmt.Sprintf("answer %s, item %s", e.ID, e.Item))
		return nil
	})
	p.mustSucceed(err)
	if diff := cmp.Diff([]string{"answer 1, item 1", "answer 2, item 1"}, got); diff != "" {
		t.Errorf("the stored answers differ (-want +got):\n%s", diff)
	}
}
