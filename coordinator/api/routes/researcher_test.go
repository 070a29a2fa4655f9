package routes_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func researchersToken(name string) wire.Token {
	return wire.Token{Name: name, Role: wire.AccessResearcher, Hash: access.HashSecret(name)}
}

// researcher returns the client of a new researcher.
func (b *bench) researcher(name string) *client.Client {
	b.t.Helper()
	if _, err := b.admin.CreateToken(b.t.Context(), researchersToken(name)); err != nil {
		b.t.Fatal(err)
	}
	return b.client(name)
}

func TestCreateToken_RefusesAResearcherDuringAnUpgrade(t *testing.T) {
	b := newStartingBench(t)
	b.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.Researchers - 1})
	if _, err := b.admin.CreateToken(t.Context(), researchersToken("ben")); err == nil || !strings.Contains(err.Error(), "upgrade finish") {
		t.Errorf("error = %v, want the advice to finish the upgrade", err)
	}
}

func TestResearcher_SubmitsOnlyRegisterOnlyJobs(t *testing.T) {
	b := deployedBench(t)
	b.api = b.researcher("ben")
	want := permissions{RegisterOnly: true, Regular: true, Replicas: 1}
	if diff := cmp.Diff(want, b.permissionsOf(wire.SubmitRequest{Spec: ownedFile})); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if reply, err := b.api.Submit(t.Context(), ownedFile); err != nil || !reply.RegisterOnly {
		t.Errorf("reply = %+v, %v; want a register-only job", reply, err)
	}
	if _, err := b.api.SubmitJob(t.Context(), wire.SubmitRequest{Spec: ownedFile, Release: true}); code(err) != wire.CodeDenied {
		t.Errorf("release: error = %v, want %s", err, wire.CodeDenied)
	}
	_, err := b.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: owningFile})
	if code(err) != wire.CodeDenied || !strings.Contains(err.Error(), "--set name=NEW --set schedule=null") {
		t.Errorf("schedule: error = %v, want a denial that advises a copy", err)
	}
}

func TestResearcher_ChangesOnlyOwnRegisterOnlyJobs(t *testing.T) {
	const file = "name: script\nkind: graph\nstages: [{name: a, kind: noop}]"
	b := newBench(t)
	ann := b.researcher("ann")
	for name, c := range map[string]struct {
		owner *client.Client
		want  wire.Code
	}{
		"own job":                 {ann, wire.OK},
		"a colleague's job":       {b.researcher("ben"), wire.CodeDenied},
		"own job, as an operator": {b.api, wire.CodeDenied},
	} {
		job, err := c.owner.Submit(t.Context(), file)
		if err != nil {
			t.Fatal(err)
		}
		check := func(_ wire.SubmitReply, err error) {
			t.Helper()
			if code(err) != c.want {
				t.Errorf("%s: error = %v, want the code %q", name, err, c.want)
			}
		}
		check(ann.MarkJob(t.Context(), job.ID, wire.MarkJob{Starred: new(false)}))
		check(ann.Stop(t.Context(), job.ID, wire.StopRequest{}))
		check(ann.Retry(t.Context(), job.ID, wire.RetryRequest{}))
		check(ann.Stop(t.Context(), job.ID, wire.StopRequest{}))
		check(ann.DeleteJob(t.Context(), job.ID, wire.DeleteRequest{}))
	}
}

func TestResearcher_CannotRetryUnderANameThatAScheduleHasTaken(t *testing.T) {
	b := deployedBench(t)
	ben := b.researcher("ben")
	job, err := ben.Submit(t.Context(), ownedFile)
	if err != nil {
		t.Fatal(err)
	}
	b.must(wire.CmdStopJob, wire.StopJob{Job: job.ID})
	if _, err := b.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: owningFile}); err != nil {
		t.Fatal(err)
	}
	if _, err := ben.Retry(t.Context(), job.ID, wire.RetryRequest{}); code(err) != wire.CodeDenied {
		t.Errorf("error = %v, want %s", err, wire.CodeDenied)
	}
}

func TestStartDeployment_RequiresTheNameOfAResearchersVersion(t *testing.T) {
	b := newBench(t)
	b.ready()
	b.byResearcher = true
	b.make("j1", "w1", 0.1)
	if _, err := b.api.StartDeployment(t.Context(), "rasch", wire.DeployRequest{}); code(err) != wire.CodeConflict {
		t.Errorf("without a version: error = %v, want %s", err, wire.CodeConflict)
	}
	b.accepted(b.api.StartDeployment(t.Context(), "rasch", wire.DeployRequest{Version: 1}))
}
