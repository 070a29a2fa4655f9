package state_test

import (
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func withLowAUC(e *wire.Evaluation) { e.Of.AUC = 0.5 }

func withoutGain(e *wire.Evaluation) {
	e.Gain = -0.02
	e.GainLow = -0.03
	e.GainHigh = -0.01
}

// testedManually returns a log in which version 1 serves, and version 2 has a replica without traffic.
func testedManually(t *testing.T, level int, change func(*wire.Evaluation)) *log {
	t.Helper()
	l := servedInTurn(t, level, 1)
	l.start(l.version("j2", "w2", change))
	l.serve(2)
	return l
}

func TestManualSplit_ChecksAllGatesButImprovement(t *testing.T) {
	const level = featurelevel.GatedSplits
	type move = wire.MoveTraffic
	for name, c := range map[string]struct {
		level      int
		evaluation func(*wire.Evaluation)
		command    move
		want       wire.Code
	}{
		"passed":             {level: level, evaluation: asIs},
		"not better":         {level: level, evaluation: withoutGain},
		"failed":             {level: level, evaluation: withLowAUC, want: wire.CodeGate},
		"admin's token only": {level: level, evaluation: withLowAUC, command: move{Admin: true}, want: wire.CodeGate},
		"operator's force":   {level: level, evaluation: withLowAUC, command: move{Force: true, Reason: "x"}, want: wire.CodeDenied},
		"no reason":          {level: level, evaluation: withLowAUC, command: move{Force: true, Admin: true}, want: wire.CodeInvalid},
		"override":           {level: level, evaluation: withLowAUC, command: move{Force: true, Admin: true, Reason: "x"}},
		"before the upgrade": {level: level - 1, evaluation: withLowAUC},
	} {
		t.Run(name, func(t *testing.T) {
			l := testedManually(t, c.level, c.evaluation)
			c.command.Model = rasch
			c.command.Routes = split(1, 1, 2)
			if out := l.apply(wire.CmdMoveTraffic, c.command); out.Code != c.want {
				t.Errorf("code = %q (%s), want %q", out.Code, out.Error, c.want)
			}
		})
	}
}

func TestManualSplit_AnOverrideCoversOnlyItsPercentage(t *testing.T) {
	l := testedManually(t, featurelevel.GatedSplits, withLowAUC)
	l.move(split(1, 70, 2)...)
	history := l.s.Read().History(nil, rasch)
	if got := history[len(history)-1].Passed; got != "auc" {
		t.Errorf("overridden gates = %q, want auc", got)
	}
	l.declined(wire.CmdMoveTraffic, wire.MoveTraffic{Model: rasch, Routes: split(1, 69, 2)}, wire.CodeGate, "--force")
	l.route(split(1, 70, 2))
	l.route(split(1, 90, 2))
	l.rollBack(false)
}

func TestManualSplit_AcceptsForcedRolloutsAndFormerProductionVersions(t *testing.T) {
	l := servedInTurn(t, featurelevel.GatedSplits, 1)
	start := startOf(l.version("j2", "w2", withLowAUC))
	start.Force = true
	start.Admin = true
	start.Reason = "pilot"
	l.must(wire.CmdStartDeployment, start)
	l.serve(2)
	l.route(split(1, 50, 2))
	l.route(all(2))
	l.rollBack(false)

	l.start(2)
	l.route(split(1, 50, 2))
}
