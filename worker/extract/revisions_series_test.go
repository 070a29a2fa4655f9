package extract

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/source/kafka/kafkatest"
)

// record is a row of a log with revisions.
type record struct {
	Student string `json:"user"`
	ID      string `json:"id"`
	Item    string `json:"problem"`
	Skill   string `json:"skill"`
	Correct bool   `json:"correct"`
	Time    int64  `json:"time"` // Unix seconds
	Updated int64  `json:"updated"`
}

const termStart = 1_767_225_600

func recordsAsCSV(records []record) string {
	var text strings.Builder
	text.WriteString("user,id,problem,skill,correct,time,updated\n")
	for _, r := range records {
		fmt.Fprintf(&text, "%s,%s,%s,%s,%t,%d,%d\n", r.Student, r.ID, r.Item, r.Skill, r.Correct, r.Time, r.Updated)
	}
	return text.String()
}

// revisedSeries plays the coordinator for the runs of a pipeline that reads records from a lake or a topic.
type revisedSeries struct {
	*stageRunner
	settings wire.ExtractSettings
	broker   *kafkatest.Broker // nil for a lake
	// windowStart is the start of a time range that moves with the run, in microseconds.
	windowStart int64
	sent        int // number of records

	stored    *wire.StoredExtraction
	validated string // the extraction
	accepted  wire.TaskResult
	erased    erasedIDs
}

func newRevisedSeries(t *testing.T, kind, updated string) *revisedSeries {
	t.Helper()
	columns := importSettings().Columns
	columns.ID = "id"
	columns.Updated = updated
	p := &revisedSeries{stageRunner: newStageRunner(t), settings: lakeSettings(t, columns)}
	p.env.Progress = func(wire.Progress) {}
	p.env.Commit = func(_ context.Context, plan string) (string, bool, error) { return plan, false, nil }
	if kind == "kafka" {
		p.broker = kafkatest.NewBroker(t)
		p.broker.Create(t, "a", 1)
		p.settings.Source = jobfile.SourceSpec{Kind: kind, Kafka: settings.Kafka{Brokers: p.broker.Brokers, Topics: []string{"a"}}}
	}
	return p
}

// send appends records to the source. In a topic, Updated is also the timestamp, in milliseconds since the start of the term.
func (p *revisedSeries) send(records []record) {
	p.t.Helper()
	p.sent += len(records)
	if p.broker == nil {
		writeLakeFile(p.t, p.settings, 100_000+p.sent, recordsAsCSV(records))
		return
	}
	var produced []*kgo.Record
	for _, r := range records {
		produced = append(produced, &kgo.Record{Topic: "a", Value: p.encode(r), Timestamp: time.UnixMilli(1000*termStart + r.Updated)})
	}
	p.broker.Produce(p.t, produced...)
}

func (p *revisedSeries) encode(v any) []byte {
	text, err := json.Marshal(v)
	p.mustSucceed(err)
	return text
}

func (p *revisedSeries) assignment(kind stagekind.Kind, s any, inputs map[string]string) wire.Assignment {
	stage := wire.Stage{Job: "job", Name: "stage", Kind: kind, Settings: p.encode(s), Inputs: inputs, Code: currentVersion(kind)}
	return wire.Assignment{At: 1000 * (termStart + 100*86400), Level: wire.FeatureLevel, Previous: p.validated, Stage: stage}
}

func (p *revisedSeries) extraction() wire.Assignment {
	a := p.assignment(stagekind.Extract, p.settings, map[string]string{})
	a.Stored = p.stored
	return a
}

func (p *revisedSeries) tryExtract() (wire.TaskResult, error) {
	a := p.extraction()
	r, err := allTasks().Run(p.t.Context(), p.env, a)
	if err == nil {
		p.stored = &wire.StoredExtraction{Hash: r.Outputs["extraction"], Settings: a.Stage.Settings}
	}
	return r, err
}

func (p *revisedSeries) extract() wire.TaskResult {
	p.t.Helper()
	r, err := p.tryExtract()
	p.mustSucceed(err)
	return r
}

// reread retries the extraction, which reads the whole source.
func (p *revisedSeries) reread() wire.TaskResult {
	p.t.Helper()
	retry := p.extraction()
	retry.Stage.Fresh = true
	r, err := allTasks().Run(p.t.Context(), p.env, retry)
	p.mustSucceed(err)
	return r
}

// runPipeline extracts and validates.
func (p *revisedSeries) runPipeline() error {
	extracted, err := p.tryExtract()
	if err != nil {
		return err
	}
	s := wire.ValidateSettings{Name: "school", Spec: settings.DefaultValidate(), Columns: p.settings.Columns}
	inputs := map[string]string{"extraction": extracted.Outputs["extraction"], "accepted": p.accepted.Outputs["dataset"]}
	s.From = p.windowStart
	a := p.assignment(stagekind.Validate, s, inputs)
	a.RepeatsExport = p.settings.Source.IsReadInFull()
	r, err := allTasks().Run(p.t.Context(), p.env, a)
	if err == nil {
		p.validated = inputs["extraction"]
		p.accepted = r
	}
	return err
}

// readFile runs an import or an extraction of an uploaded file.
func (p *revisedSeries) readFile(kind stagekind.Kind, records []record) (wire.TaskResult, error) {
	inputs := map[string]string{"events": p.put(recordsAsCSV(records))}
	return allTasks().Run(p.t.Context(), p.env, p.assignment(kind, p.settings.ImportSettings, inputs))
}

func (p *revisedSeries) expectError(err error, want string) {
	p.t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		p.t.Fatalf("error = %v, want %q", err, want)
	}
}

// expectEvents checks that a result's dataset has exactly one event for each record, and no revisions.
func (p *revisedSeries) expectEvents(r wire.TaskResult, records []record) {
	p.t.Helper()
	var got, want []string
	masker := mask.New([]byte(mask.DefaultKey))
	for _, r := range records {
		want = append(want, fmt.Sprintln(masker.Mask(r.Student), r.ID, r.Item, r.Skill, r.Correct, r.Time*1e6, 0))
	}
	p.mustSucceed(lake.ReadEvents(p.t.Context(), p.env.Blobs, r.Outputs["dataset"], func(e dataplane.Event) error {
		got = append(got, fmt.Sprintln(e.Student, e.ID, e.Item, e.Skill, e.Correct, e.Time, e.Updated))
		return nil
	}))
	slices.Sort(got)
	slices.Sort(want)
	if diff := cmp.Diff(want, got); diff != "" {
		p.t.Fatalf("events (-want +got):\n%s", diff)
	}
}
