package rejoin

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/atrest/atresttest"
	"cohort/dataplane/lake"
)

// founded returns the state of a provisional cluster with one alert silence and n attempts by two students. The first
// three attempts are sealed.
func founded(t *testing.T, blobs lake.Blobs, n int) *state.View {
	t.Helper()
	s := state.New()
	apply := func(index uint64, number wire.Number, body any) {
		t.Helper()
		env, err := state.Envelope(number, body, "test", "")
		if err != nil {
			t.Fatal(err)
		}
		env.Time = 1
		if out := s.Apply(index, env); out.Code != wire.OK {
			t.Fatalf("command %d: %+v", number, out)
		}
	}
	var all []wire.Attempt
	for k := range n {
		all = append(all, wire.Attempt{ID: fmt.Sprint(k), Student: fmt.Sprint("s", k%2), Skill: "1"})
	}
	apply(1, wire.CmdAppendAttempts, wire.AppendAttempts{Attempts: all})
	segment, err := attempts.WriteSegment(t.Context(), blobs, s.Read().AttemptTail(3))
	if err != nil {
		t.Fatal(err)
	}
	apply(2, wire.CmdSealAttempts, wire.SealAttempts{Segment: segment})
	apply(3, wire.CmdPutSilence, wire.PutSilence{Silence: wire.Silence{ID: "quiet", Until: 9, Reason: "a move"}})
	return s.Read()
}

// dir returns a data directory with the given subdirectories, each containing one file.
func dir(t *testing.T, parts ...string) string {
	t.Helper()
	dir := t.TempDir()
	for _, part := range parts {
		write(t, filepath.Join(dir, part, "file"), part)
	}
	return dir
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
}

func holds(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func ids(t *testing.T, p *Plan, blobs lake.Blobs) map[string][]string {
	t.Helper()
	found := map[string][]string{}
	_, err := p.SendAttempts(t.Context(), blobs, func(student string, all []wire.Attempt) error {
		for _, a := range all {
			if a.Student != student || a.Seq != 0 || a.Time == 0 {
				t.Errorf("sent for %s: %+v", student, a)
			}
			found[student] = append(found[student], a.ID)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestPlan_SetsDirectoryAsideWithAllAcknowledgedWrites(t *testing.T) {
	t.Parallel()
	blobs := lake.NewMemory()
	dir := dir(t, "raft", "gateway", "stream", "blobs")
	if p, err := Resume(dir); p != nil || err != nil {
		t.Fatalf("without a plan: %+v, %v", p, err)
	}
	keys := atresttest.NewKeyring(t)
	if err := (Plan{Cluster: "old", From: "new", Join: []string{"a:1"}, Keys: keys}).Start(dir, founded(t, blobs, 7)); err != nil {
		t.Fatal(err)
	}
	if state, err := os.ReadFile(filepath.Join(dir, Dir, "new", stateFile)); !atrest.IsEncrypted(state) || err != nil {
		t.Errorf("the state that is set aside is not encrypted, %v", err)
	}
	write(t, filepath.Join(dir, "raft", "file"), "of the older cluster")
	p, err := Resume(dir)
	if err != nil || p.Cluster != "old" || !cmp.Equal(p.Join, []string{"a:1"}) {
		t.Fatalf("%+v, %v", p, err)
	}
	p.Keys = keys
	for _, path := range []string{"set-aside/new/raft/file", "set-aside/new/gateway/file", "set-aside/new/stream/file", "blobs/file", "raft/file"} {
		if !holds(filepath.Join(dir, path)) {
			t.Errorf("%s is not there", path)
		}
	}
	if d := cmp.Diff(map[string][]string{"s0": {"0", "2", "4", "6"}, "s1": {"1", "3", "5"}}, ids(t, p, blobs)); d != "" {
		t.Error(d)
	}
	if n, err := CountWrites(dir); n != 1 || err != nil {
		t.Errorf("%d writes are listed, %v", n, err)
	}
	if err := p.Finish(); err != nil {
		t.Fatal(err)
	}
	if p, err := Resume(dir); p != nil || err != nil {
		t.Errorf("after the end: %+v, %v", p, err)
	}
}

// A plan is completed no matter at which point a process was killed while moving the directories.
func TestResume_CompletesPlanAfterCrash(t *testing.T) {
	t.Parallel()
	for done := range len(clusterDirs()) + 1 {
		blobs, dir := lake.NewMemory(), dir(t, clusterDirs()...)
		p := Plan{Cluster: "old", From: "new", dir: dir}
		if err := p.Start(dir, founded(t, blobs, 5)); err != nil {
			t.Fatal(err)
		}
		for _, part := range clusterDirs()[done:] { // as if these had not been moved yet
			if err := os.Rename(filepath.Join(p.asideDir(), part), filepath.Join(dir, part)); err != nil {
				t.Fatal(err)
			}
		}
		if err := p.save(); err != nil {
			t.Fatal(err)
		}
		write(t, filepath.Join(dir, "tls.json"), "of the provisional cluster")
		write(t, filepath.Join(dir, NextDir, "tls.json"), "of the older one")
		again, err := Resume(dir)
		if err != nil || !again.Moved {
			t.Fatalf("after %d parts: %+v, %v", done, again, err)
		}
		if text, err := os.ReadFile(filepath.Join(dir, "tls.json")); string(text) != "of the older one" || holds(filepath.Join(dir, NextDir)) {
			t.Errorf("after %d parts the certificate is %s, %v", done, text, err)
		}
		for _, part := range clusterDirs() {
			if holds(filepath.Join(dir, part)) || !holds(filepath.Join(p.asideDir(), part, "file")) {
				t.Errorf("after %d parts: %s is not set aside", done, part)
			}
		}
		if got := ids(t, again, blobs); len(got["s0"])+len(got["s1"]) != 5 {
			t.Errorf("after %d parts: %v", done, got)
		}
	}
}

func TestSendAttempts_StopsAtFirstError(t *testing.T) {
	t.Parallel()
	blobs, dir := lake.NewMemory(), t.TempDir()
	p := Plan{Cluster: "old", From: "new", dir: dir}
	if err := p.Start(dir, founded(t, blobs, 5)); err != nil {
		t.Fatal(err)
	}
	n, err := p.SendAttempts(t.Context(), blobs, func(string, []wire.Attempt) error { return context.Canceled })
	if n != 0 || !errors.Is(err, context.Canceled) {
		t.Errorf("%d sent, %v", n, err)
	}
}

// After an erasure, the directory that was set aside has no student data but still lists the other writes.
func TestErase_RemovesStudentDataButKeepsListOfWrites(t *testing.T) {
	dir := t.TempDir()
	aside := filepath.Join(dir, Dir, "old")
	for _, name := range []string{stateFile, WritesFile, planFile, "raft/log.db", "gateway/attempts-3.db", "audit/1.jsonl"} {
		write(t, filepath.Join(aside, name), "text")
	}
	if err := EraseAttempts(dir); err != nil {
		t.Fatal(err)
	}
	left, err := os.ReadDir(aside)
	var names []string
	for _, f := range left {
		names = append(names, f.Name())
	}
	if d := cmp.Diff([]string{"audit", planFile, WritesFile}, names); err != nil || d != "" {
		t.Error(err, d)
	}
	if p := (*Plan)(nil); !p.IsFinished() || !(&Plan{dir: dir}).IsFinished() {
		t.Error("a plan that is not there has not ended")
	}
	write(t, filepath.Join(dir, planFile), "{}")
	if (&Plan{dir: dir}).IsFinished() {
		t.Error("a plan has ended that is still there")
	}
}

func TestBatchesByStudent_SeparatesModels(t *testing.T) {
	batches := batchesByStudent([]wire.Attempt{{Student: "ann", Model: "a"}, {Student: "ann", Model: "a"}, {Student: "ann", Model: "b"}})
	if len(batches) != 2 || len(batches[0]) != 2 || batches[1][0].Model != "b" {
		t.Errorf("got %+v, want one batch for each model", batches)
	}
}

func TestBatchesByStudent_SeparatesCorrectionsOfExportedAnswers(t *testing.T) {
	t.Parallel()
	batches := batchesByStudent([]wire.Attempt{{Student: "ann"}, {Student: "ann", Amends: true}, {Student: "ann"}})
	if len(batches) != 3 {
		t.Errorf("got %d batches, want 3: %v", len(batches), batches)
	}
}
