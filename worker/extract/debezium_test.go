package extract

import (
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"cohort/coordinator/jobfile"
)

// useDebeziumRecipe takes the columns from the first job file of the manual's page.
func (p *topicPipeline) useDebeziumRecipe() {
	page, err := os.ReadFile("../../cli/docs/kafka.md")
	p.mustSucceed(err)
	_, recipe, _ := strings.Cut(string(page), "```yaml\n")
	recipe, _, _ = strings.Cut(recipe, "```")
	spec, err := jobfile.ParseSpec("kafka.md", []byte(recipe))
	p.mustSucceed(err)
	p.settings.Columns = spec.Data.Columns
}

// The file has the values that Debezium 3.0.8 wrote for PostgreSQL 15, without schemas: a snapshot of the rows 1 and 2, a transaction
// that inserts row 3 and corrects its outcome, the deletion of row 1 with its tombstone, and a truncation.
func TestDebeziumRecipe_AppliesUpdatesAndKeepsDeletedRows(t *testing.T) {
	t.Parallel()
	p := newTopicPipeline(t)
	p.useDebeziumRecipe()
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
