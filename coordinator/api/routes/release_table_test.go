package routes_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// releaseTable has the outcome of each release command in each state of a model.
//
// O served before S. S serves, or did until the stop, or is in production if the model was never deployed. A was promoted without
// traffic. N is being rolled out. C is the latest version. A cell is TRAFFIC/PRODUCTION, then !X for each version that becomes marked as
// rolled back. "S+N10" gives N a tenth of the traffic. "no" is a refusal, and "=" a success that changes nothing.
const releaseTable = `
command                  | undeployed stopped live     ahead     test     canary   test-of-A canary-of-A ahead+canary
model promote C          | -/C        -/C     S/C      S/C       no       no       no        no          no
model promote S          | =          =       =        no        =        =        no        no          no
model rollback           | -/O!S      -/O!S   O/O!S    S/S!A     O/O!N!S  S/S!N    S/S!A     S/S!A       S/A!N
model rollback --traffic | -/O!S      -/O!S   O/O!S    S/S!A     O/O!N!S  O/O!N!S  S/S!A     S/S!A       S/S!A!N
model rollback O         | -/O!S      -/O!S   O/O!S    O/O!A!S   O/O!N!S  O/O!N!S  O/O!A!S   O/O!A!S     O/O!A!N!S
model rollback S         | =          =       =        S/S!A     S/S!N    S/S!N    S/S!A     S/S!A       S/S!A!N
deploy start             | S/S        S/S     =        A/A       no       no       =         =           no
deploy start C           | C/C        C/C     C/C      C/C       no       no       no        no          no
deploy start S           | S/S        S/S     =        =         no       no       no        no          no
deploy canary C          | C/C        C/C     S+C10/S  S+C10/A   no       no       no        no          no
deploy promote           | no         no      no       no        N/N      N/N      A/A       A/A         N/N
deploy split             | no         no      no       no        S+N50/S  S+N50/S  S+A50/A   S+A50/A     S+N50/A
deploy rollback          | no         no      O/O!S    O/O!A!S   S/S!N    S/S!N    S/S!A     S/S!A       S/A!N
deploy stop              | no         no      -/S      -/A       -/S      -/S      -/A       -/A         -/A
deploy stop incoming     | no         no      no       no        S/S!N    no       S/S!A     no          no
`

const releaseReason = "the cell's reason"

// releaseBench is a model in one of the table's states.
type releaseBench struct {
	*bench
	labels []string // of the versions, from 1 on
}

// newReleaseBench returns a model in a state. With hasBadStaging, C is rolled back and in staging.
func newReleaseBench(t *testing.T, state string, hasBadStaging bool) *releaseBench {
	t.Helper()
	b := &releaseBench{bench: newBench(t)}
	b.ready()
	release := "deploy start"
	if state == "undeployed" {
		release = "model promote"
	}
	b.register("O", release)
	b.register("S", release)
	incoming := "N"
	if strings.HasSuffix(state, "-of-A") {
		incoming = "A"
	}
	if incoming == "A" || strings.HasPrefix(state, "ahead") {
		b.register("A", "model promote")
	}
	b.register("N")
	b.register("C")
	switch {
	case hasBadStaging && state == "undeployed":
		b.mustRun("model promote C", "model rollback", "model stage C")
	case hasBadStaging:
		b.mustRun("model stage C", "deploy test C", "deploy rollback")
	}
	switch {
	case state == "stopped":
		b.mustRun("deploy stop")
	case strings.HasPrefix(state, "test"):
		b.mustRun("deploy test " + incoming)
	case strings.Contains(state, "canary"):
		b.mustRun("deploy canary " + incoming)
	}
	return b
}

// register registers the next version, and runs commands on it.
func (b *releaseBench) register(label string, commands ...string) {
	b.labels = append(b.labels, label)
	b.make("job-"+strings.ToLower(label), "weights-"+label, 0.1)
	for _, command := range commands {
		b.mustRun(command + " " + label)
	}
}

func (b *releaseBench) mustRun(commands ...string) {
	b.t.Helper()
	for _, command := range commands {
		if err := b.run(command); err != nil {
			b.t.Fatalf("%s: %v", command, err)
		}
	}
}

// run sends a command, and lets the leader take the steps that need no waiting.
func (b *releaseBench) run(command string) error {
	_, err := b.send(strings.Fields(command))
	for range 2 {
		b.serve()
		b.roll()
	}
	return err
}

func (b *releaseBench) send(words []string) (wire.Outcome, error) {
	ctx := b.t.Context()
	last := words[len(words)-1]
	version := slices.Index(b.labels, last) + 1
	d := b.deployment()
	promotion := wire.Promote{Model: "rasch", Version: version, Stage: wire.Production, Reason: releaseReason}
	start := wire.DeployRequest{Version: version, Auto: words[1] != "test", Spec: jobfile.DefaultDeploy(), Reason: releaseReason}
	start.Spec.Replicas = 1
	move := wire.TrafficRequest{Reason: releaseReason}
	switch words[0] + " " + words[1] {
	case "model stage":
		promotion.Stage = wire.Staging
	case "model rollback":
		promotion.Rollback = true
		promotion.Traffic = last == "--traffic"
	case "deploy canary":
		start.Spec.Strategy = "canary"
		start.Spec.Canary = []int{10}
		start.Spec.Hold = "1h"
		return b.api.StartDeployment(ctx, "rasch", start)
	case "deploy start", "deploy test":
		return b.api.StartDeployment(ctx, "rasch", start)
	case "deploy promote":
		return b.api.PromoteDeployment(ctx, "rasch", move)
	case "deploy split":
		move.Routes = []wire.Route{{Version: d.Base(), Percent: 50}, {Version: d.Next, Percent: 50}}
		return b.api.MoveTraffic(ctx, "rasch", move)
	case "deploy rollback":
		return b.api.RollBackDeployment(ctx, "rasch", move)
	case "deploy stop":
		stop := wire.UndeployRequest{Reason: releaseReason}
		if last == "incoming" {
			stop.Version = cmp.Or(d.Next, slices.Index(b.labels, "N")+1)
		}
		return b.api.StopDeployment(ctx, "rasch", stop)
	}
	return b.api.Promote(ctx, promotion)
}

// deployment returns an empty deployment if the model has none.
func (b *releaseBench) deployment() *wire.Deployment {
	if d, ok := b.state.Read().Deployment(nil, "rasch"); ok {
		return d
	}
	return &wire.Deployment{}
}

// releaseState is what the table describes.
type releaseState struct {
	deployment *wire.Deployment
	model      *wire.Model
	history    []wire.ModelChange
}

func (b *releaseBench) observe() releaseState {
	m, _ := b.state.Read().Model(nil, "rasch")
	return releaseState{b.deployment(), m, b.state.Read().History(nil, "rasch")}
}

// describe returns a state as a cell, with the marks that are new since before. "~X" says that X has lost its mark.
func (b *releaseBench) describe(s, before releaseState) string {
	label := func(version int) string { return b.labels[version-1] }
	cell := "-"
	if base := s.deployment.Base(); base != 0 {
		cell = label(base)
	}
	if next := s.deployment.Next; next != 0 {
		cell += fmt.Sprint("+", label(next), s.deployment.Share(next))
	}
	var marks []string
	for version := 1; version <= len(b.labels); version++ {
		switch was, is := before.model.IsRolledBack(version), s.model.IsRolledBack(version); {
		case is && !was:
			marks = append(marks, "!"+label(version))
		case was && !is:
			marks = append(marks, "~"+label(version))
		}
	}
	slices.Sort(marks)
	return cell + "/" + label(s.model.Production) + strings.Join(marks, "")
}

// checkCell runs a command, and compares the outcome with a cell. It reports whether the command was accepted.
func (b *releaseBench) checkCell(command, want string) (isAccepted bool) {
	before := b.observe()
	err := b.run(command)
	after := b.observe()
	got := b.describe(after, before)
	switch isUnchanged := got == b.describe(before, before); {
	case isUnchanged && err != nil:
		got = "no"
	case isUnchanged:
		got = "="
	case err != nil:
		got += ", and an error"
	}
	if got != want {
		b.t.Errorf("%s: outcome = %s (error: %v), want %s", command, got, err, want)
	}
	b.checkHistory(command, before, after)
	return got != "no"
}

// checkHistory checks that the history says who has moved the traffic and why, and names a serving version that is withdrawn.
func (b *releaseBench) checkHistory(command string, before, after releaseState) {
	if slices.Equal(before.deployment.Routes, after.deployment.Routes) {
		return
	}
	entries := slices.DeleteFunc(slices.Clone(after.history[len(before.history):]), func(c wire.ModelChange) bool {
		return c.Actor == "" || c.Actor == "leader" || !strings.Contains(c.Reason, releaseReason)
	})
	if len(entries) == 0 {
		b.t.Errorf("%s: the traffic has moved, but no entry has the user and the reason: %+v", command, after.history[len(before.history):])
	}
	serving := before.deployment.Base()
	namesServing := func(c wire.ModelChange) bool { return c.Version == serving || c.Before == serving }
	if strings.Contains(command, "rollback") && after.deployment.Share(serving) == 0 && !slices.ContainsFunc(entries, namesServing) {
		b.t.Errorf("%s: version %d has lost the traffic, but the entries do not name it: %+v", command, serving, entries)
	}
}

func TestReleaseCommands_FollowTheTable(t *testing.T) {
	rows := strings.Split(strings.TrimSpace(releaseTable), "\n")
	_, header, _ := strings.Cut(rows[0], "|")
	for column, state := range strings.Fields(header) {
		for _, hasBadStaging := range []bool{false, true} {
			t.Run(fmt.Sprint(state, " with a bad staging version: ", hasBadStaging), func(t *testing.T) {
				t.Parallel()
				var b *releaseBench
				for _, row := range rows[1:] {
					command, cells, _ := strings.Cut(row, "|")
					want := strings.Fields(cells)[column]
					if hasBadStaging && strings.Contains(want, "C") { // naming a version lifts its mark
						want += "~C"
					}
					if b == nil {
						b = newReleaseBench(t, state, hasBadStaging)
					}
					if b.checkCell(strings.TrimSpace(command), want) {
						b = nil
					}
				}
			})
		}
	}
}
