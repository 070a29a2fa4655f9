package state_test

import (
	"fmt"
	"maps"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// runWorkers calls run for each running task. An earlier call may have made the task's assignment stale.
func (g *generator) runWorkers(run func(wire.Assignment)) {
	v := g.view()
	for _, n := range v.Nodes(nil) {
		for _, a := range v.Assignments(nil, n.ID, n.Session) {
			run(a)
		}
	}
}

func tokenOf(task wire.Task) wire.TokenOf { return wire.TokenOf{Task: task.ID, Token: task.Token} }

// work takes the next step of a task, which may go wrong.
func (g *generator) work(a wire.Assignment) {
	kind := a.Stage.Kind
	isDivided := a.Stage.MaxTasks > 0 && a.Stage.Run == jobfile.Elastic
	if isDivided && a.Task.Index > 0 {
		g.dividedSteps[kind]++
	}
	switch {
	case isDivided && g.oneIn(2):
		g.disturbTeam(a)
	case g.oneIn(25):
		g.failTask(a)
	case g.oneIn(50):
		g.propose(wire.CmdReleaseTasks, wire.ReleaseTasks{Tasks: []wire.TokenOf{tokenOf(a.Task)}, Cause: wire.CauseLease})
		g.propose(wire.CmdPutUsage, wire.PutUsage{Task: a.Task.ID, Token: a.Task.Token, Node: a.Task.Node, Usage: wire.Usage{CPUMS: 3}})
	case kind == stagekind.Serve && g.oneIn(30):
		n := g.drawWorker()
		g.propose(wire.CmdMoveReplica, wire.MoveReplica{Replica: tokenOf(a.Task), Node: n.ID, Session: n.Session})
	case kind == stagekind.Validate && g.oneIn(6):
		g.propose(wire.CmdTaskResult, wire.TaskResult{Task: a.Task.ID, Token: a.Task.Token, Error: "drift", Cause: wire.CauseGate})
		g.request(wire.CmdAcceptDrift, wire.AcceptDrift{Job: a.Task.Job})
	case kind == stagekind.Train && g.oneIn(2):
		g.train(a)
	case kind == stagekind.Evaluate && g.oneIn(3):
		g.changeProduction(decodeJSON[wire.EvaluateSettings](g.t, a.Stage.Settings).Name)
	case a.Stage.Skippable && g.oneIn(4):
		g.propose(wire.CmdTaskResult, wire.TaskResult{Task: a.Task.ID, Token: a.Task.Token, Skip: "too little data"})
	default:
		g.succeed(a)
	}
}

// failTask reports an error, or a result that the state cannot accept.
func (g *generator) failTask(a wire.Assignment) {
	r := wire.TaskResult{Task: a.Task.ID, Token: a.Task.Token, Usage: &wire.Usage{CPUMS: 5, PeakBytes: 1 << 20}}
	if g.oneIn(10) {
		r.Version = &wire.ModelVersion{Model: "unsigned"}
	} else {
		r.Error = "the task failed"
		r.Cause = draw(g, wire.CauseTask, wire.CauseTask, wire.CauseFatal, wire.CausePeer, wire.CauseDrain)
		r.Suspect = g.oneIn(3)
		r.DiscardState = a.Stage.Kind == stagekind.Train && g.oneIn(2)
	}
	g.propose(wire.CmdTaskResult, r)
}

// disturbTeam fails a member of a divided stage, or changes the members.
func (g *generator) disturbTeam(a wire.Assignment) {
	s := a.Stage
	members := []wire.TokenOf{tokenOf(a.Task)}
	g.runOneOf(
		func() { g.failTask(a) },
		func() {
			g.propose(wire.CmdFormRound, wire.FormRound{Job: s.Job, Stage: s.Name, After: s.Round, Members: members})
		},
		func() { g.propose(wire.CmdRecallTasks, wire.RecallTasks{Tasks: members, Reason: "preempted"}) },
	)
}

// train reports an epoch, or changes the members of a training run.
func (g *generator) train(a wire.Assignment) {
	s := a.Stage
	members := []wire.TokenOf{tokenOf(a.Task)}
	switch g.random.IntN(4) {
	case 0:
		g.propose(wire.CmdFormRound, wire.FormRound{Job: s.Job, Stage: s.Name, After: s.Round, Members: members})
	case 1:
		g.propose(wire.CmdLimitStage, wire.LimitStage{Job: s.Job, Stage: s.Name, Round: s.Round, Limit: g.random.IntN(3)})
	case 2:
		g.propose(wire.CmdRecallTasks, wire.RecallTasks{Tasks: members, Reason: "preempted"})
	default:
		checkpoint := wire.Checkpoint{Hash: g.drawHash("checkpoint"), Epoch: 1}
		if s.Checkpoint != nil {
			checkpoint.Epoch += s.Checkpoint.Epoch
		}
		g.propose(wire.CmdPutCheckpoint, wire.PutCheckpoint{Task: a.Task.ID, Token: a.Task.Token, Checkpoint: checkpoint})
		steps := &wire.RoundSteps{Round: s.Round, FirstStep: int64(checkpoint.Epoch), LastStep: 10 * int64(checkpoint.Epoch)}
		g.propose(wire.CmdPutEpochs, wire.PutEpochs{Task: a.Task.ID, Token: a.Task.Token, Epochs: epochs(checkpoint.Epoch), Steps: steps})
	}
}

// succeed takes the next step of a task on a healthy worker.
func (g *generator) succeed(a wire.Assignment) {
	s := a.Stage
	switch {
	case s.Kind == stagekind.Serve:
		if a.Task.Addr == "" {
			g.propose(wire.CmdTaskReady, wire.TaskReady{Task: a.Task.ID, Token: a.Task.Token, Addr: a.Task.Node + ":2"})
		}
	case s.Kind == stagekind.Extract && s.Inputs["events"] == "" && s.Plan == "":
		g.propose(wire.CmdPutPlan, wire.PutPlan{Task: a.Task.ID, Token: a.Task.Token, Plan: g.drawHash("plan")})
	case s.Kind == stagekind.Promote:
		g.promoteUnattended(s)
		g.propose(wire.CmdTaskResult, g.resultOf(a))
	default:
		g.propose(wire.CmdTaskResult, g.resultOf(a))
	}
}

// resultOf returns a successful result, with the outputs and the record that the stage's kind produces.
func (g *generator) resultOf(a wire.Assignment) wire.TaskResult {
	s := a.Stage
	r := wire.TaskResult{Task: a.Task.ID, Token: a.Task.Token, Outputs: map[string]string{}}
	for _, name := range slices.Sorted(maps.Keys(stagekind.Of(s.Kind).Outputs)) {
		if s.Kind != stagekind.Score || name == stagekind.ScorePart(a.Task.Index) {
			r.Outputs[name] = g.drawHash(name)
		}
	}
	switch s.Kind {
	case stagekind.Import, stagekind.Extract, stagekind.Validate:
		r.Dataset = &wire.Dataset{ID: r.Outputs["dataset"], Events: draw[int64](g, 100, wire.MinDividedEvents)}
	case stagekind.Features:
		r.Features = &wire.FeatureSet{ID: r.Outputs["features"], Name: g.drawJobName()}
	case stagekind.Evaluate:
		r.Evaluation = g.drawEvaluation(s)
	case stagekind.Register, stagekind.Starter:
		r.Version = g.versionOf(s)
		r.Outputs["manifest"] = r.Version.Manifest
	default:
		r.Result = fmt.Appendf(nil, `{"value":%.2f}`, g.random.Float64())
	}
	return r
}

// drawEvaluation returns an evaluation of a stage's inputs, which usually passes the gates.
func (g *generator) drawEvaluation(s wire.Stage) *wire.Evaluation {
	gain := draw(g, 0.02, 0.02, 0.02, -0.05)
	return &wire.Evaluation{
		Candidate: s.Inputs["weights"], BaselineWeights: s.Inputs["production"], Quality: wire.QualityPassed,
		Of: wire.Measures{AUC: 0.8 + gain, Accuracy: 0.75}, Gain: gain, GainLow: gain - 0.01, GainHigh: gain + 0.01,
	}
}

// versionOf returns the signed version that a stage registers. Equal inputs give the same manifest.
func (g *generator) versionOf(s wire.Stage) *wire.ModelVersion {
	model := decodeJSON[wire.RegisterSettings](g.t, s.Settings).Name
	weights := s.Inputs["weights"]
	if s.Kind == stagekind.Starter {
		weights = hashOf("starter")
	}
	version := signedAs(hashOf(model+weights+s.Inputs["dataset"]), weights)
	version.Model = model
	return version
}

// promoteUnattended promotes or deploys the version whose manifest is the input of a promote stage.
func (g *generator) promoteUnattended(s wire.Stage) {
	settings := decodeJSON[wire.PromoteSettings](g.t, s.Settings)
	for _, v := range g.view().Versions(nil, settings.Name) {
		if v.Manifest != s.Inputs["manifest"] {
			continue
		}
		if settings.Deploy == nil {
			g.propose(wire.CmdPromote, wire.Promote{Model: v.Model, Version: v.Version, Stage: wire.Production, Unattended: true})
			return
		}
		c := g.deploymentOf(v, *settings.Deploy)
		c.Auto = true
		c.Unattended = true
		g.propose(wire.CmdStartDeployment, c)
	}
}
