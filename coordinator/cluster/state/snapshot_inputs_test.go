package state_test

import (
	"regexp"
	"strings"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// loadSnapshot returns a new store with the contents of a snapshot.
func loadSnapshot(t testing.TB, snapshot string) *state.Store {
	t.Helper()
	s := state.New()
	if err := s.Restore(strings.NewReader(snapshot)); err != nil {
		t.Fatal(err)
	}
	return s
}

// finishExtraction completes a job's extract stage. The output is named after the job.
func (l *log) finishExtraction(job string) {
	l.t.Helper()
	task := job + "/extract/0"
	token := l.place(false, on(task, "a"))
	l.must(wire.CmdTaskResult, wire.TaskResult{Task: task, Token: token, Outputs: map[string]string{"extraction": job}})
}

func TestRestore_DoesNotResolveAbsentOptionalInputs(t *testing.T) {
	for _, input := range []string{"~extraction", "^extraction", "@" + rasch} {
		t.Run(input, func(t *testing.T) {
			l := registry(t)
			stage := sourced()
			stage.Inputs = map[string]string{"optional": input}
			l.submit("finished", stage)
			l.submit("unfinished", stage)
			l.finishExtraction("finished")
			l.must(wire.CmdPromote, to(l.version("training", "w", asIs), wire.Production))

			saved := snapshotOf(t, l.s)
			checkSameLines(t, "the loaded state differs", snapshotOf(t, loadSnapshot(t, saved)), saved)
		})
	}
}

func TestRestore_DoesNotResolveInputsOfRejectedRun(t *testing.T) {
	l := newLogAt(t, wire.FeatureLevel)
	l.must(wire.CmdPutSchedule, weekly(1))
	run := trigger(1)
	run.Stages = []wire.Stage{batch("valid"), batch("invalid", "nowhere")}
	run.Stages[0].Inputs = map[string]string{"events": "upload"}
	l.must(wire.CmdTriggerSchedule, run)

	saved := snapshotOf(t, l.s)
	checkSameLines(t, "the loaded state differs", snapshotOf(t, loadSnapshot(t, saved)), saved)
}

func TestRestore_ResolvesInputsThatOldSnapshotsLack(t *testing.T) {
	l := registry(t)
	reader := batch("read", "extract")
	reader.Inputs = map[string]string{"extraction": "extract/extraction", "lookup": "upload"}
	l.submit("j", sourced(), reader)
	l.finishExtraction("j")

	saved := snapshotOf(t, l.s)
	old := regexp.MustCompile(`"resolved":\{.*?\},`).ReplaceAllString(saved, "")
	if old == saved {
		t.Fatal("the snapshot has no resolved inputs to remove")
	}
	checkSameLines(t, "the loaded state differs", snapshotOf(t, loadSnapshot(t, old)), saved)
}

func TestFeatureLevel_ReconcilesResolvedInputs(t *testing.T) {
	peer := newLogAt(t, featurelevel.ExactSnapshots-1)
	peer.node("a", "s-a", 1)
	for _, job := range []string{"first", "second", "unfinished"} {
		peer.submit(job, sourced())
	}
	withoutInputs := sourced()
	withoutInputs.Inputs = nil
	withoutInputs.Line = "extract/other"
	peer.submit("fresh", withoutInputs)
	peer.finishExtraction("first")

	restarted := &log{t: t, s: loadSnapshot(t, snapshotOf(t, peer.s)), index: peer.index, now: peer.now}
	restarted.s.ResolveInputsAgain()
	if restarted.s.Read().Hash() == peer.s.Read().Hash() {
		t.Fatal("the replicas agree before the upgrade")
	}
	for _, l := range []*log{peer, restarted} {
		l.finishExtraction("second") // copies the inputs into the latest result
		l.finishExtraction("fresh")
		l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.ExactSnapshots})
		l.submit("next", sourced())
	}

	checkSameLines(t, "the replicas differ", snapshotOf(t, restarted.s), snapshotOf(t, peer.s))
	for _, job := range []string{"unfinished", "next"} {
		s, _ := peer.s.Read().Stage(nil, job, "extract")
		if got := s.Resolved["base"]; got != "second" {
			t.Errorf("job %s continues extraction %q, want the latest extraction", job, got)
		}
	}
}

// checkSameLines fails at the first line in which two texts differ.
func checkSameLines(t testing.TB, problem, got, want string) {
	t.Helper()
	for got != want {
		gotLine, gotRest, _ := strings.Cut(got, "\n")
		wantLine, wantRest, _ := strings.Cut(want, "\n")
		if gotLine != wantLine {
			t.Fatalf("%s:\ngot  %s\nwant %s", problem, gotLine, wantLine)
		}
		got, want = gotRest, wantRest
	}
}
