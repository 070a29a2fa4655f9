package extract

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/settings"
	"cohort/dataplane/source/kafka/kafkatest"
)

// IDs of the schemas that a topicSeries registers. The current rules apply the job's time zone to records with
// localSchema, and the previous rules do not.
const (
	plainSchema = 1
	localSchema = 2
)

// topicSeries runs successive extractions of a Kafka topic.
type topicSeries struct {
	*stageRunner
	broker   *kafkatest.Broker
	settings json.RawMessage
	sent     int
	at       int64  // time of the next run
	last     string // extraction of the last run
}

func newTopicSeries(t *testing.T) *topicSeries {
	registry := srfake.New()
	t.Cleanup(registry.Close)
	registry.SeedSchema("plain", 1, plainSchema, sr.Schema{Type: sr.TypeJSON, Schema: `{"type":"object"}`})
	registry.SeedSchema("local", 1, localSchema, sr.Schema{Type: sr.TypeJSON, Schema: `{"properties":{"time":{"title":"io.debezium.time.Timestamp"}}}`})
	p := &topicSeries{stageRunner: newStageRunner(t), broker: kafkatest.NewBroker(t)}
	p.broker.Create(t, "a", 1)
	s := wire.ExtractSettings{ImportSettings: wire.ImportSettings{Columns: importSettings().Columns}, Source: jobfile.SourceSpec{
		Kind: "kafka", Kafka: settings.Kafka{Brokers: p.broker.Brokers, Topics: []string{"a"}, Registry: settings.Registry{URL: registry.URL()}},
	}}
	s.Columns.TimeZone = "Asia/Tokyo"
	var err error
	if p.settings, err = json.Marshal(s); err != nil {
		t.Fatal(err)
	}
	p.env.Commit = func(_ context.Context, plan string) (string, bool, error) { return plan, false, nil }
	return p
}

func (p *topicSeries) assignment(code int) wire.Assignment {
	stage := wire.Stage{Kind: stagekind.Extract, Settings: p.settings, Code: code}
	return wire.Assignment{At: p.at, Level: wire.FeatureLevel, Previous: p.last, Stage: stage}
}

// extract sends one answer with the given schema, runs the given version of the stage, and returns its warnings.
func (p *topicSeries) extract(schemaID byte, code int, fresh bool) []string {
	p.t.Helper()
	p.sent++
	p.broker.Send(p.t, "a", 0, fmt.Sprintf("\x00\x00\x00\x00%c"+`{"user":"u","problem":"p","skill":"s","correct":1,"time":%d}`, schemaID, 1_700_000_000_000+p.sent*60_000))
	a := p.assignment(code)
	if !fresh {
		a.Stored = storedWith(p.last, p.settings)
	}
	r, err := allTasks().Run(p.t.Context(), p.env, a)
	if err != nil {
		p.t.Fatal(err)
	}
	var result map[string]extractResult
	if err := json.Unmarshal(r.Result, &result); err != nil || result["dataset"].Events != int64(p.sent) {
		p.t.Fatalf("got %s, %v, want %d events", r.Result, err, p.sent)
	}
	p.last = r.Outputs["extraction"]
	return result["dataset"].Warnings
}

func TestExtract_WarnsIfCorrectedRulesGiveOtherEvents(t *testing.T) {
	t.Parallel()
	type run struct {
		schema byte
		fresh  bool
		want   string
	}
	for name, runs := range map[string][]run{ // the first run uses old reading rules
		"unaffected": {{plainSchema, false, ""}, {plainSchema, false, ""}, {plainSchema, false, ""}, {plainSchema, true, ""}},
		"misread before the upgrade": {
			{localSchema, false, ""},
			{plainSchema, false, outdatedRulesWarning},
			{plainSchema, false, outdatedRulesWarning},
			{plainSchema, true, changedRulesWarning},
			{plainSchema, false, ""},
			{plainSchema, true, ""},
		},
		"misread in a later increment": {{plainSchema, false, ""}, {plainSchema, false, ""}, {localSchema, false, outdatedRulesWarning}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newTopicSeries(t)
			code := checkedRules - 1
			for k, r := range runs {
				if got := strings.Join(p.extract(r.schema, code, r.fresh), "\n"); got != r.want {
					t.Errorf("run %d: got warnings %q, want %q", k, got, r.want)
				}
				code = currentVersion(stagekind.Extract)
			}
		})
	}
}

func TestExtract_WarnsOfTombstones(t *testing.T) {
	t.Parallel()
	p := newTopicSeries(t)
	p.extract(plainSchema, currentVersion(stagekind.Extract), false)
	p.broker.Produce(t, &kgo.Record{Topic: "a", Key: []byte("k")})
	for k := range 2 { // the next increment must warn too, because its dataset still has the deleted answer
		got := p.extract(plainSchema, currentVersion(stagekind.Extract), false)
		if !slices.ContainsFunc(got, func(w string) bool { return strings.Contains(w, "tombstones") }) {
			t.Errorf("increment %d: got warnings %q, want a warning of tombstones", k, got)
		}
	}
}

func TestExtract_WarnsIfCompactionMayHaveRemovedTombstones(t *testing.T) {
	t.Parallel()
	p := newTopicSeries(t)
	warnsAfter := func(pause time.Duration) bool {
		p.at += pause.Milliseconds()
		return strings.Contains(strings.Join(p.extract(plainSchema, currentVersion(stagekind.Extract), false), " "), "delete.retention.ms")
	}
	if warnsAfter(0) || warnsAfter(72*time.Hour) {
		t.Error("got a warning for a topic that is not compacted")
	}
	changes := []kadm.AlterConfig{{Name: "cleanup.policy", Value: new("compact,delete")}, {Name: "delete.retention.ms", Value: new("3600000")}}
	if _, err := p.broker.Admin.AlterTopicConfigs(t.Context(), changes, "a"); err != nil {
		t.Fatal(err)
	}
	if warnsAfter(59 * time.Minute) {
		t.Error("got a warning after a pause within the retention")
	}
	if !warnsAfter(61 * time.Minute) {
		t.Error("got no warning after a pause beyond the retention")
	}
}

func TestRulesCheck_ComparesOnlyTopicsForSourceRules(t *testing.T) {
	t.Parallel()
	for kind, want := range map[string]bool{"kafka": true, "postgres": false, "lake": false, "": false} {
		c := rulesCheck{request: request{levels: levels{newestRules: sourceRules}}}
		c.settings.Source.Kind = kind
		if got := c.mayDiffer(columnRules); got != want {
			t.Errorf("%q: mayDiffer = %t, want %t", kind, got, want)
		}
		if !c.mayDiffer(identityRules) {
			t.Errorf("%q: mayDiffer = false for older rules, want true", kind)
		}
	}
}
