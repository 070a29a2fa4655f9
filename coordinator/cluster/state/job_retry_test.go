package state_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestRetryJob_CopiesTheJobOfAVersion(t *testing.T) {
	for _, from := range []string{"evaluate", "register"} {
		l := registryAt(t, featurelevel.ImmutableVersions)
		l.version("j", "w1", asIs)
		before := l.s.Read().Stages(nil, "j")
		l.refused(wire.CodeConflict, wire.CmdRetryJob, wire.RetryJob{Job: "j", From: from, As: "j"})
		if out := l.must(wire.CmdRetryJob, wire.RetryJob{Job: "j", From: from, As: "copy"}); out.ID != "copy" {
			t.Fatalf("from %s: got the job %q, want the copy", from, out.ID)
		}
		l.restored()
		if from == "evaluate" {
			l.report("copy", "evaluate", wire.TaskResult{Evaluation: l.found("copy", "w1")})
		}
		l.report("copy", "register", wire.TaskResult{Version: signedAs("another manifest", "w1")})

		if diff := cmp.Diff(before, l.s.Read().Stages(nil, "j")); diff != "" {
			t.Errorf("from %s: the original job has changed: %s", from, diff)
		}
		for version, want := range map[int]string{1: "j/evaluate", 2: "copy/evaluate"} {
			if v, _ := l.s.Read().Version(nil, rasch, version); v.Evaluation != want {
				t.Errorf("from %s: version %d has the evaluation %q, want %q", from, version, v.Evaluation, want)
			}
		}
	}
}

func TestRetryJob_KeepsTheEvaluationOfAnArchivedVersion(t *testing.T) {
	l := servedInTurn(t, featurelevel.ImmutableVersions, 2)
	l.must(wire.CmdRetryJob, wire.RetryJob{Job: "j1", From: "evaluate", As: "copy"})
	l.ends("copy", "w1", asIs)
	if v, _ := l.s.Read().Version(nil, rasch, 1); v.Evaluation != "j1/evaluate" {
		t.Errorf("got the evaluation %q, want the original", v.Evaluation)
	}
	l.refused(wire.CodeConflict, wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"copy"}})
	l.must(wire.CmdPromote, to(1, wire.Production)) // needs the comparison with version 2
}

func TestRetryJob_ResumesAFailedDeploymentInPlace(t *testing.T) {
	l := registryAt(t, featurelevel.ImmutableVersions)
	deploy := wire.Stage{Name: "deploy", Kind: stagekind.Promote, Run: jobfile.Batch, Tasks: 1, After: []string{"register"}}
	l.submit("j", append(l.lifeOf("w1"), deploy)...)
	l.ends("j", "w1", asIs)
	l.report("j", "deploy", wire.TaskResult{Error: "no replica", Cause: wire.CauseFatal})
	if out := l.must(wire.CmdRetryJob, wire.RetryJob{Job: "j", As: "copy"}); out.ID != "j" {
		t.Errorf("got the job %q, want the original", out.ID)
	}
}

func TestRetryJob_RebuildsErasedFiles(t *testing.T) {
	upload := strings.Repeat("a", 64)
	dataset := strings.Repeat("b", 64)
	shards := strings.Repeat("c", 64)
	for name, c := range map[string]struct {
		replaced map[string]string
		want     string // the first stage that runs; empty if the retry is refused
	}{
		"an upload that is not needed": {map[string]string{upload: ""}, "train"},
		"shards":                       {map[string]string{upload: "", shards: ""}, "shard"},
		"the dataset of the shards":    {map[string]string{dataset: strings.Repeat("d", 64)}, "shard"},
		"two stages":                   {map[string]string{dataset: "", shards: ""}, "import"},
		"everything":                   {map[string]string{upload: "", dataset: "", shards: ""}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			l := registryAt(t, featurelevel.ImmutableVersions)
			stage := func(kind stagekind.Kind, input string, after ...string) wire.Stage {
				inputs := map[string]string{"in": input}
				return wire.Stage{Name: string(kind), Kind: kind, Run: jobfile.Batch, Tasks: 1, Version: 1, Inputs: inputs, After: after}
			}
			l.submit("j", stage(stagekind.Import, upload), stage(stagekind.Shard, "import/out", "import"), stage(stagekind.Train, "shard/out", "shard"))
			l.report("j", "import", wire.TaskResult{Outputs: map[string]string{"out": dataset}})
			l.report("j", "shard", wire.TaskResult{Outputs: map[string]string{"out": shards}})
			l.must(wire.CmdStopJob, wire.StopJob{Job: "j"})
			l.must(wire.CmdErase, wire.Erase{Replaced: c.replaced})

			if c.want == "" {
				l.refusedFor(wire.CmdRetryJob, wire.RetryJob{Job: "j"}, "erasure")
				return
			}
			l.must(wire.CmdRetryJob, wire.RetryJob{Job: "j"})
			if s := l.stage(c.want); s.Status != wire.Pending || s.Waits != 0 {
				t.Errorf("stage %s is %s and waits for %d stages, want it to be ready", c.want, s.Status, s.Waits)
			}
		})
	}
}
