package systemtest

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/cli/node"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/atrest/atresttest"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/support/poll"
)

// lossy is a test cluster from which tests delete blobs.
type lossy struct {
	forgetting
	api  *client.Client
	stop func()
}

func newLossy(t *testing.T) *lossy {
	t.Helper()
	l := &lossy{forgetting: forgetting{t: t, dir: t.TempDir(), search: atresttest.NewSearch(t)}, stop: func() {}}
	l.restart()
	t.Cleanup(func() { l.stop() })
	return l
}

func (l *lossy) check(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

// restart stops the cluster, deletes the files that match the patterns, and starts the cluster again.
func (l *lossy) restart(patterns ...string) {
	l.t.Helper()
	l.stop()
	for _, pattern := range patterns {
		for _, path := range l.find(pattern) {
			l.check(os.Remove(path))
		}
	}
	c, err := node.Start(l.t.Context(), node.Config{
		Workers: 1, DataDir: l.dir, Retention: wire.Retention{Grace: time.Second}, Version: "test", Logger: slog.New(slog.DiscardHandler),
	})
	l.check(err)
	l.url, l.api = c.URL(), client.New([]string{c.URL()}, client.Options{})
	l.stop = func() {
		l.api.Close()
		l.check(c.Close())
	}
	l.check(c.Ready(l.t.Context()))
}

// find returns the files whose names match a pattern. It fails the test if there are none.
func (l *lossy) find(pattern string) (paths []string) {
	l.t.Helper()
	l.check(filepath.WalkDir(l.dir, func(path string, d os.DirEntry, err error) error {
		if ok, _ := filepath.Match(pattern, filepath.Base(path)); ok && err == nil && !d.IsDir() {
			paths = append(paths, path)
		}
		return nil
	}))
	if len(paths) == 0 {
		l.t.Fatalf("no file matches %s", pattern)
	}
	return paths
}

func (l *lossy) try(args ...string) outcome {
	return cohort(l.t, "", nil, append(args, "--addr", l.url)...)
}

func (l *lossy) writeOff(hash string) {
	l.t.Helper()
	l.try("operator", "snapshot", "save", l.t.TempDir()+"/").expect(l.t, 1, hash[:12])
	l.try("operator", "verify").expect(l.t, 1, "")
	l.run("operator", "write-off", hash, "--reason", "the disk failed", "--yes")
	l.run("operator", "snapshot", "save", l.t.TempDir()+"/")
	l.run("operator", "verify")
}

func (l *lossy) certificate(student string) (c wire.ErasureCertificate) {
	l.t.Helper()
	poll.Until(l.t, "a certificate", func() bool {
		signed, err := l.api.Erasure(l.t.Context(), student)
		return err == nil && json.Unmarshal(signed.Certificate, &c) == nil
	})
	return c
}

// answer sends attempts of 30 students and seals them. It returns the segment's hash.
func (l *lossy) answer(round int) string {
	l.t.Helper()
	for student := range 30 {
		var all []wire.Attempt
		for k := range 4 {
			all = append(all, wire.Attempt{ID: fmt.Sprint(round, "-", k), Skill: fmt.Sprint(k), Correct: (student+k+round)%3 > 0})
		}
		_, err := l.api.SendAttempts(l.t.Context(), "", fmt.Sprint("s", student), all)
		l.check(err)
	}
	segments, err := l.api.SealAttempts(l.t.Context(), 0)
	l.check(err)
	return segments[len(segments)-1].Hash
}

// train runs a pipeline that puts a model into production.
func (l *lossy) train(data string) {
	l.t.Helper()
	job := pipelineOf(data, "register: {model: dkt, promote: true}", "gates: {auc: 0.01, accuracy: 0.01, improvement: 0, fold_spread: 0.9}")
	l.run("job", "run", write(l.t, "job.yaml", job), "-q")
}

// onlyDataset returns the cluster's dataset.
func (l *lossy) onlyDataset() (id string, m *lake.Manifest) {
	l.t.Helper()
	id = strings.TrimSpace(l.run("data", "list", "-q").out)
	m, err := lake.ReadManifest(l.t.Context(), l.api.Blobs(), id)
	l.check(err)
	return id, m
}

// eventsFile writes a log of 60 students, including the given student, and returns a data section that reads it.
func eventsFile(t *testing.T, student string) string {
	t.Helper()
	rows := &strings.Builder{}
	rows.WriteString("order_id,user_id,problem_id,skill_id,correct\n")
	for k := range 60 {
		id := fmt.Sprint("s", k)
		if k == 0 {
			id = student
		}
		for n := range 8 {
			fmt.Fprintf(rows, "%d,%s,%d,%d,%d\n", 1+8*k+n, id, n, n%4, min(1, n%4*((k+n)%5)))
		}
	}
	return fmt.Sprintf("data: {events: %q}", write(t, "events.csv", rows.String()))
}

func TestWriteOff_HandlesLostSealedSegment(t *testing.T) {
	long(t)
	t.Parallel()
	l := newLossy(t)
	l.answer(1)
	lost := l.answer(2)
	l.answer(3)
	content, err := lake.Read(t.Context(), l.api.Blobs(), lost)
	l.check(err)
	l.try("operator", "write-off", lost, "--reason", "x", "--yes").expect(t, 5, "has a good copy")
	l.restart(lost, "attempts-*.db")
	if _, err := l.api.SendAttempts(t.Context(), "", "s1", []wire.Attempt{{ID: "new", Skill: "1"}}); err == nil {
		t.Fatal("an attempt was accepted without the index")
	}
	l.try("operator", "write-off", lost).expect(t, 2, "--reason")
	l.try("operator", "write-off", lost[:12], "--reason", "x").expect(t, 2, "64")
	l.try("operator", "write-off", strings.Repeat("0", 64), "--reason", "x").expect(t, 4, "does not need")
	l.try("operator", "write-off", lost, "--reason", "x").expect(t, 2, "Attempts 121 to 240")
	l.run("operator", "write-off", lost, "--dry-run")
	l.writeOff(lost)
	poll.Until(t, "the audit trail has the write-off", func() bool {
		return strings.Contains(l.run("audit", "tail", "-o", "json").out, lost+", because: the disk failed")
	})

	l.answer(4)
	l.train("source: {kind: attempts}")
	if _, m := l.onlyDataset(); m.Events != 360 {
		t.Errorf("extracted %d events, want 360", m.Events)
	}
	l.run("operator", "gc")
	l.run("student", "forget", "s1", "--wait")
	if c := l.certificate("s1"); len(c.Lost) != 1 || c.Lost[0].Hash != lost {
		t.Errorf("the certificate lists %+v as lost, want %s", c.Lost, lost)
	}
	if _, err := lake.Write(t.Context(), l.api.Blobs(), content); err == nil {
		t.Error("the lost segment, which has an erased student, was accepted again")
	}
}

func TestWriteOff_HandlesLostDatasetFile(t *testing.T) {
	long(t)
	for _, lose := range []string{"the student's part", "another part", "the manifest", "the model's manifest"} {
		t.Run(lose, func(t *testing.T) {
			t.Parallel()
			l, student := newLossy(t), "ada-"+rand.Text()
			masked := mask.New([]byte(mask.DefaultKey)).Mask(student)
			l.search.Add("id", student)
			l.search.Add("masked id", masked)
			data := eventsFile(t, student)
			l.train(data)
			lost, m := l.onlyDataset()
			own := m.Parts[dataplane.StudentShard(masked, dataplane.Parts)]
			switch lose {
			case "the student's part":
				lost = own.Hash
			case "the model's manifest":
				lost = productionOf(t, l.url, "dkt").Manifest
			case "another part":
				lost = m.Parts[slices.IndexFunc(m.Parts, func(p lake.Part) bool { return p.Hash != "" && p != own })].Hash
			}
			backups := t.TempDir() + "/"
			l.run("operator", "snapshot", "save", backups)
			l.restart(lost)
			l.run("student", "forget", student)
			poll.Until(t, "the erasure names the lost blob", func() bool {
				r, err := l.api.Forgotten(t.Context())
				return err == nil && r.Students[0].Erased == 0 && strings.Contains(r.Blocked, lost)
			})
			l.writeOff(lost)
			l.run("student", "forget", student, "--wait")
			if out := l.run("operator", "verify", "--from", backups).out; strings.Contains(out, "restored") {
				t.Errorf("a blob that may have the erased student was restored: %s", out)
			}
			if strings.HasSuffix(lose, "manifest") { // without the manifest, the model cannot be retrained
				l.try("student", "certificate", student).expect(t, 5, "replace it with a new version")
				l.run("job", "run", write(t, "job.yaml", pipelineOf(eventsFile(t, "other"), "register: {model: dkt}")), "-q")
				l.run("model", "promote", "dkt@2", "--force", "--reason", "test", "--token-file", filepath.Join(l.dir, node.TokenFile))
			}
			if c := l.certificate(student); len(c.Lost) != 1 || c.Lost[0].Hash != lost || len(c.Models) != 1 || c.Models[0].Current.Version != 2 {
				t.Errorf("got the certificate %+v, want one with the lost blob %s and dkt@2", c, lost)
			}
			l.checkGone(student)
			l.run("operator", "snapshot", "save", t.TempDir()+"/")
		})
	}
}

// If a job produces a written-off blob again, the blob is no longer listed as written off.
func TestWriteOff_EndsWhenTheBlobIsProducedAgain(t *testing.T) {
	long(t)
	t.Parallel()
	l, data := newLossy(t), eventsFile(t, "ada")
	l.train(data)
	_, m := l.onlyDataset()
	lost := m.Parts[slices.IndexFunc(m.Parts, func(p lake.Part) bool { return p.Hash != "" })].Hash
	for _, path := range l.find(lost) {
		l.check(os.WriteFile(path, []byte("corrupt"), 0o600))
	}
	l.writeOff(lost)
	poll.Until(t, "the corrupt copy is removed", func() bool {
		has, err := l.api.Blobs().Has(t.Context(), lost)
		return err == nil && !has
	})
	l.train(data)
	poll.Until(t, "the write-off ends", func() bool { return l.try("operator", "write-off", lost, "--dry-run").code == 5 })
}

func TestWriteOff_HandlesLostProductionWeights(t *testing.T) {
	long(t)
	t.Parallel()
	l := newLossy(t)
	l.train(eventsFile(t, "ada"))
	lost := productionOf(t, l.url, "dkt").Weights
	l.restart(lost)
	l.writeOff(lost)
	l.run("job", "run", write(t, "job.yaml", pipelineOf(eventsFile(t, "other"), "register: {model: dkt}")), "-q")
	l.run("model", "promote", "dkt@2", "--force", "--reason", "test", "--token-file", filepath.Join(l.dir, node.TokenFile))
	l.run("student", "forget", "ada", "--wait")
	l.certificate("ada")
}

func TestWriteOff_HandlesLostJournalSegment(t *testing.T) {
	long(t)
	t.Parallel()
	l, student := newLossy(t), "ada-"+rand.Text()
	l.search.Add("id", student)
	l.train(eventsFile(t, student))
	erased, kept := l.logRun(student, true), l.logRun("nobody", false)
	l.run("student", "forget", "unknown", "--unseen", "--wait") // erase any student, because that seals the MLflow journal into a segment
	lost, backups := l.findJournalRecords(), t.TempDir()+"/"
	l.run("operator", "snapshot", "save", backups)
	l.restart(lost)
	l.writeOff(lost)

	l.run("student", "forget", student, "--wait")
	if c := l.certificate(student); !c.MLflowUnsearched || len(c.Lost) != 1 {
		t.Errorf("got the certificate %+v, want one that says that MLflow was not searched", c)
	}
	if got := l.callMLflow("GET runs/get?run_id="+kept, ""); !strings.HasPrefix(got, "400") || !strings.Contains(got, lost) {
		t.Errorf("MLflow without its journal: got %s, want an error that names the blob", got)
	}

	l.run("operator", "verify", "--from", backups)
	poll.Until(t, "MLflow serves again", func() bool {
		got := l.callMLflow("GET runs/get?run_id="+erased, "")
		if strings.HasPrefix(got, "200") {
			t.Fatalf("the run of the erased student is back: %s", got)
		}
		return strings.HasPrefix(got, "404")
	})
	l.checkRuns(erased, kept)
	l.checkGone(student)
	if c := l.certificate(student); c.MLflowUnsearched || len(c.Lost) != 0 {
		t.Errorf("got the certificate %+v, want one without lost files", c)
	}
}

// findJournalRecords returns the hash of the blob that holds the records of the MLflow journal's first segment. It
// requests a snapshot, which as a side effect protects all blobs from garbage collection until the next backup.
func (l *lossy) findJournalRecords() string {
	l.t.Helper()
	c := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	snapshot := callMLflow(l.t, c, l.url, "GET /v1/snapshot", "")
	return regexp.MustCompile(`"records":"([0-9a-f]{64})"`).FindStringSubmatch(snapshot)[1]
}
