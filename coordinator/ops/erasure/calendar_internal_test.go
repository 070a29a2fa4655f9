package erasure

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/retrain"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
)

const (
	oneDay        = 24 * time.Hour
	calendarModel = "latin"
	calendarJob   = "name: weekly\nkind: pipeline\nsource: {kind: attempts}\nregister: {model: latin, promote: true}\n"
)

// calendar is a leader with a simulated clock and a deadline of 21 days. It makes up the results of tasks.
type calendar struct {
	*leader
	now      time.Time
	key      wire.SigningKey
	students []string // the students who are not erased
}

type noIndex struct{ Disk }

func (noIndex) CleanIndex(context.Context, *state.View) error { return nil }

func newCalendar(t *testing.T, students int) *calendar {
	t.Helper()
	c := &calendar{leader: newLeader(t, wire.FeatureLevel), now: time.Now()}
	c.Now = func() time.Time { return c.now }
	c.Deadline = 21 * oneDay
	c.Disk = noIndex{}
	public, private, err := ed25519.GenerateKey(nil)
	c.check(err)
	c.Sign = private
	c.key = wire.SigningKey{ID: wire.KeyID(public), Public: public, Owner: c.ID}
	c.apply(wire.CmdPutKey, wire.PutKey{Key: c.key})
	c.apply(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: "w", Session: "s", Resources: wire.Resources{Cores: 9}}})
	for k := range students {
		c.students = append(c.students, fmt.Sprint("pupil-", k))
	}
	return c
}

func (c *calendar) encode(value any) []byte {
	text, err := json.Marshal(value)
	c.check(err)
	return text
}

func (c *calendar) store(value any) string {
	hash, err := lake.Write(c.t.Context(), c.Blobs, c.encode(value))
	c.check(err)
	return hash
}

// extractDataset stores a dataset in which each remaining student has answered an item.
func (c *calendar) extractDataset(item string) string {
	masker := mask.New([]byte(mask.DefaultKey))
	events := lake.NewEvents()
	for _, student := range c.students {
		c.check(events.Add(dataplane.Event{Student: masker.Mask(student), Skill: "k", Item: item}))
	}
	_, id, err := lake.WriteDataset(c.t.Context(), c.Blobs, events, masker.Fingerprint())
	c.check(err)
	return id
}

// startRun submits a regular run that will train the given weights. The returned function finishes it, and promotes its version.
func (c *calendar) startRun(weightsName string) (finish func()) {
	register := c.startCandidate(calendarModel, weightsName)
	return func() {
		register()
		c.apply(wire.CmdPromote, wire.Promote{Model: calendarModel, Version: c.model().Versions, Stage: wire.Production})
	}
}

// startCandidate is like startRun, but it promotes nothing.
func (c *calendar) startCandidate(model, weightsName string) (finish func()) {
	job := fmt.Sprint("weekly-", c.State.Read().Index())
	dataset := c.extractDataset(job)
	weights := c.store(weightsName)
	inputs := map[string]string{"dataset": dataset, "weights": weights}
	c.apply(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: job, Name: "weekly", Spec: calendarJob}, Stages: []wire.Stage{
		{Name: "train", Kind: stagekind.Noop, Tasks: 1, Inputs: map[string]string{"dataset": dataset}},
		{
			Name: "evaluate", Kind: stagekind.Evaluate, Tasks: 1, Settings: c.encode(wire.EvaluateSettings{Name: model}),
			Inputs: map[string]string{"dataset": dataset, "weights": weights, "production": wire.ModelInput + model},
		},
		{
			Name: "register", Kind: stagekind.Register, Tasks: 1, Inputs: inputs,
			Settings: c.encode(wire.RegisterSettings{Name: model, Evaluation: "evaluate"}),
		},
	}})
	return func() {
		c.finishStage(job, "train", wire.TaskResult{Outputs: map[string]string{"weights": weights}})
		evaluate, _ := c.State.Read().Stage(nil, job, "evaluate")
		evaluation := &wire.Evaluation{Candidate: weights, BaselineWeights: evaluate.Resolved["production"]}
		c.finishStage(job, "evaluate", wire.TaskResult{Evaluation: evaluation})
		spec := jobfile.DefaultSpec()
		manifest := c.store(wire.ModelManifest{Model: model, Weights: weights, Dataset: dataset, Spec: spec.Model, Train: spec.Train})
		version := &wire.ModelVersion{Model: model, Manifest: manifest, Weights: weights, WeightsHash: weightsName, Key: c.key.ID}
		version.Signature = ed25519.Sign(c.Sign, wire.SignedText(manifest))
		c.finishStage(job, "register", wire.TaskResult{Version: version, Outputs: map[string]string{"manifest": manifest}})
	}
}

func (c *calendar) finishStage(job, stage string, r wire.TaskResult) {
	c.t.Helper()
	r.Task = state.TaskID(job, stage, 0)
	c.apply(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: r.Task, Node: "w", Session: "s"}}})
	r.Token = c.State.Read().Index()
	if lineage := c.State.Read().Assignments(nil, "w", "s")[0].Production; lineage != nil && lineage.Remaining != nil {
		if lineage.Remaining.Deadline == 0 {
			c.t.Error("the evaluation's lineage has no deadline, want production's deadline")
		}
	}
	c.apply(wire.CmdTaskResult, r)
}

// promoteRun plays a regular run that takes an hour.
func (c *calendar) promoteRun(weightsName string) {
	finish := c.startRun(weightsName)
	c.advance(time.Hour)
	finish()
}

func (c *calendar) model() *wire.Model {
	m, _ := c.State.Read().Model(nil, calendarModel)
	return m
}

func (c *calendar) hasWeights(n int) bool {
	version, ok := c.State.Read().Version(nil, calendarModel, n)
	return ok && version.HasWeights()
}

func (c *calendar) countRetrainings() int {
	return len(c.State.Read().JobsNamed(nil, wire.RetrainingName(calendarModel), 0))
}

// eraseNext requests the erasure of the first remaining student.
func (c *calendar) eraseNext() {
	c.apply(wire.CmdForgetStudents, c.command(c.students[0]))
	c.students = c.students[1:]
	c.advance(0)
}

// advance moves the clock, and does the work that is due, as a new leader would.
func (c *calendar) advance(d time.Duration) {
	c.t.Helper()
	c.now = c.now.Add(d)
	s := &search{blobs: c.Blobs, metrics: c.metrics}
	for again := true; again && IsDue(c.State.Read(), c.now); {
		var err error
		again, err = c.eraseFound(c.t.Context(), s)
		c.check(err)
	}
	c.check(c.retrainDue(c.t.Context(), c.State.Read()))
}

func (c *calendar) openCertificate(student *wire.ForgottenStudent) wire.ErasureCertificate {
	c.t.Helper()
	signed, ok := c.State.Read().Erasure(nil, student)
	if !ok {
		_, missing := retrain.LearnedModels(c.State.Read(), student)
		c.t.Fatalf("the certificate waits for %q, want it signed", missing)
	}
	certificate, err := signed.Open(c.key.Public)
	c.check(err)
	return certificate
}
