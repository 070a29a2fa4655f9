package extract

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
	"cohort/dataplane/source/kafka/kafkatest"
)

// topicPipeline extracts and validates the topic "a", which has two partitions.
type topicPipeline struct {
	*stageRunner
	broker   *kafkatest.Broker
	settings wire.ExtractSettings
	gates    settings.Validate
	stored   *wire.StoredExtraction
	result   extractResult // of stored
}

// topicRun has the options of one run.
type topicRun struct {
	accepts, rereads bool
	cron             string
	afterPlan        func() // may be nil
}

func newTopicPipeline(t *testing.T) *topicPipeline {
	p := &topicPipeline{stageRunner: newStageRunner(t), broker: kafkatest.NewBroker(t), gates: settings.DefaultValidate()}
	p.at = 1_800_000_000_000
	p.broker.Create(t, "a", 2)
	p.settings.Columns = kafkatest.Columns()
	p.settings.Columns.Elapsed = ""
	p.settings.Source = settings.Source{Kind: "kafka", Kafka: settings.Kafka{Brokers: p.broker.Brokers, Topics: []string{"a"}}}
	return p
}

func (p *topicPipeline) assignment(kind stagekind.Kind, s any) wire.Assignment {
	text, err := json.Marshal(s)
	p.mustSucceed(err)
	stage := wire.Stage{Kind: kind, Settings: text, Inputs: map[string]string{}, Code: currentVersion(kind)}
	return wire.Assignment{At: p.at, Level: wire.FeatureLevel, Stage: stage}
}

func (p *topicPipeline) extract(run topicRun) error {
	p.env.Commit = func(_ context.Context, plan string) (string, bool, error) {
		if run.afterPlan != nil {
			run.afterPlan()
		}
		return plan, false, nil
	}
	p.settings.Source.AcceptGap = run.accepts
	a := p.assignment(stagekind.Extract, p.settings)
	a.Cron = run.cron
	a.Stage.Fresh = run.rereads
	a.Stored = p.stored
	r, err := allTasks().Run(p.t.Context(), p.env, a)
	if err != nil {
		return err
	}
	p.stored = &wire.StoredExtraction{Hash: r.Outputs["extraction"], Settings: a.Stage.Settings}
	return editResult(&r, func(d *extractResult) { p.result = *d })
}

// expect runs both stages. failure is a part of the expected error, or empty if the run must succeed.
func (p *topicPipeline) expect(run topicRun, failure string) {
	p.t.Helper()
	err := p.extract(run)
	if err == nil {
		a := p.assignment(stagekind.Validate, wire.ValidateSettings{Spec: p.gates, Columns: p.settings.Columns})
		a.Stage.Inputs["extraction"] = p.stored.Hash
		_, err = allTasks().Run(p.t.Context(), p.env, a)
	}
	if failure == "" {
		p.mustSucceed(err)
		return
	}
	kafkatest.Refused(p.t, err, failure, "--set source.accept_gap=true")
}

func (p *topicPipeline) expectWarning(part string, want bool) {
	p.t.Helper()
	if got := strings.Contains(strings.Join(p.result.Warnings, "\n"), part); got != want {
		p.t.Errorf("warnings %q contain %q: got %t, want %t", p.result.Warnings, part, got, want)
	}
}

// outcomes returns the outcome of each stored answer by ID.
func (p *topicPipeline) outcomes() map[string]bool {
	found := map[string]bool{}
	err := lake.ReadEvents(p.t.Context(), p.env.Blobs, p.result.ID, func(e dataplane.Event) error {
		found[strings.Clone(e.ID)] = e.Correct
		return nil
	})
	p.mustSucceed(err)
	return found
}

func (p *topicPipeline) expectAnswers(want int) {
	p.t.Helper()
	if got := len(p.outcomes()); got != want {
		p.t.Errorf("got %d stored answers, want %d", got, want)
	}
}
