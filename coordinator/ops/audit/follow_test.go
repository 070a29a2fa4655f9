package audit_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/ops/audit"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// raftLog is a fake Raft log. A first index above 1 simulates a compacted log.
type raftLog struct {
	mu      sync.Mutex
	first   uint64
	entries []consensus.Entry
}

func newRaftLog(first uint64) *raftLog { return &raftLog{first: first} }

func (l *raftLog) add(t testing.TB, n wire.Number, body any) { l.addAt(t, 5, n, body) }

// addAt adds a command with a timestamp in Unix milliseconds.
func (l *raftLog) addAt(t testing.TB, ms int64, n wire.Number, body any) {
	t.Helper()
	env, err := state.Envelope(n, body, "ann", "")
	if err != nil {
		t.Fatal(err)
	}
	env.Time, env.From = ms, "10.0.0.1"
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = append(l.entries, consensus.Entry{Index: l.first + uint64(len(l.entries)), Command: &env})
}

func (l *raftLog) ReadApplied(after uint64) (consensus.Entry, bool, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case after+1 < l.first:
		return consensus.Entry{Index: l.first - 1, Missing: true}, true, nil
	case after+1-l.first >= uint64(len(l.entries)):
		return consensus.Entry{}, false, nil
	}
	return l.entries[after+1-l.first], true, nil
}

// follow runs l until the end of the test or until stop is called.
func follow(t testing.TB, l *audit.Log, log audit.RaftLog) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		ready := make(chan struct{})
		close(ready)
		l.Run(ctx, audit.Commands{
			RaftLog: log, Changed: func() <-chan struct{} { return ready },
			Result: func(index uint64, _ string) string { return fmt.Sprint("r", index) },
		})
	}()
	stop = func() { cancel(); <-done }
	t.Cleanup(stop)
	return stop
}

// awaitLines waits until the trail has n lines, and returns them.
func awaitLines(t testing.TB, l *audit.Log, n int) []wire.AuditLine {
	t.Helper()
	poll.Until(t, fmt.Sprint(n, " lines"), func() bool { return l.Head().Seq >= uint64(n) })
	return readAll(t, l, audit.Query{})
}

func submit(job string) wire.SubmitJob { return wire.SubmitJob{Job: wire.Job{ID: job}} }

func TestFollow_RecordsEachWriteOnce(t *testing.T) {
	t.Parallel()
	dir, log := t.TempDir(), newRaftLog(1)
	for k := range 3 {
		log.add(t, wire.CmdSubmitJob, submit(fmt.Sprint("j", k)))
		log.add(t, wire.CmdAssign, wire.Assign{})
	}
	l := open(t, dir, 0)
	stop := follow(t, l, log)
	lines := awaitLines(t, l, 3)
	want := wire.AuditLine{
		Seq: 1, Node: "c1", Log: 1, Time: 5, Kind: wire.AuditWrite, Who: "ann", From: "10.0.0.1", What: "submit_job", On: "j0", Result: "r1",
	}
	if got, _ := json.Marshal(lines[0]); len(lines) != 3 || string(got) != string(must(json.Marshal(want))) {
		t.Errorf("%d lines, the first %s", len(lines), got)
	}
	stop()
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	l = open(t, dir, 0)
	follow(t, l, log)
	log.add(t, wire.CmdPromote, wire.Promote{Model: "dkt", Version: 3, Stage: "production"})
	lines = awaitLines(t, l, 4)
	if len(lines) != 4 || lines[3].On != "dkt@3 production" || lines[3].Log != 7 {
		t.Errorf("after a restart: %+v", lines)
	}
}

func must(b []byte, err error) []byte {
	if err != nil {
		panic(err)
	}
	return b
}

// A coordinator that received a snapshot records the skipped entries as a gap.
func TestFollow_RecordsSkippedEntriesAsGap(t *testing.T) {
	t.Parallel()
	log := newRaftLog(100)
	log.add(t, wire.CmdStopJob, wire.StopJob{Job: "j"})
	l := open(t, t.TempDir(), 0)
	follow(t, l, log)
	lines := awaitLines(t, l, 2)
	if lines[0].Kind != wire.AuditGap || !strings.HasPrefix(lines[0].Text, "Raft log entries 1 to 99 ") || lines[1].On != "j" {
		t.Errorf("got %+v", lines)
	}
}

// Raft deletes old entries, so the trail must store its Raft index even during a long run of commands that are not
// audited.
func TestFollow_SavesRaftIndexWithoutAuditedWrites(t *testing.T) {
	t.Parallel()
	dir, log := t.TempDir(), newRaftLog(1)
	for range 5000 {
		log.add(t, wire.CmdAssign, wire.Assign{})
	}
	l := open(t, dir, 0)
	stop := follow(t, l, log)
	if lines := awaitLines(t, l, 2); lines[1].Kind != wire.AuditPosition || lines[1].Log < 4096 {
		t.Errorf("got %+v", lines)
	}
	stop()
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	later := newRaftLog(4000)
	for range 1001 {
		later.add(t, wire.CmdAssign, wire.Assign{})
	}
	later.add(t, wire.CmdStopJob, wire.StopJob{Job: "j"})
	l = open(t, dir, 0)
	follow(t, l, later)
	if lines := awaitLines(t, l, 3); len(lines) != 3 || lines[2].On != "j" {
		t.Errorf("got %+v", lines)
	}
}

func TestFollow_RecordsAttemptsWithoutStudentIDs(t *testing.T) {
	t.Parallel()
	dir, log := t.TempDir(), newRaftLog(1)
	log.add(t, wire.CmdAppendAttempts, wire.AppendAttempts{Attempts: []wire.Attempt{
		{Student: "student-ann", ID: "attempt-1", Skill: "skill-1"}, {Student: "student-bob", ID: "attempt-2"}, {Student: "student-ann", ID: "attempt-3"},
	}})
	l := open(t, dir, 0)
	follow(t, l, log)
	lines := awaitLines(t, l, 1)
	if want := []string{l.Hash("student-ann"), l.Hash("student-bob")}; lines[0].Count != 3 || !slices.Equal(lines[0].Students, want) {
		t.Errorf("got %+v, want the students %q", lines[0], want)
	}
	text, err := os.ReadFile(filesOf(t, dir)[0])
	if err != nil {
		t.Fatal(err)
	}
	for _, secret := range []string{"student-", "attempt-", "skill-"} {
		if strings.Contains(string(text), secret) {
			t.Errorf("the trail has %q: %s", secret, text)
		}
	}
}

// While the trail is not writable, reads of student data are rejected. Writes to the cluster still succeed, and are
// recorded later.
func TestFullDisk_RejectsStudentReadsAndRecordsWritesLater(t *testing.T) {
	t.Parallel()
	dir, log := t.TempDir(), newRaftLog(1)
	l := open(t, dir, 1) // one file per line
	appendLines(t, l, 1)
	obstacle := filepath.Join(dir, fmt.Sprintf("%020d.jsonl", 2))
	if err := os.Mkdir(obstacle, 0o700); err != nil {
		t.Fatal(err)
	}
	ctx := access.With(t.Context(), access.Identity{Name: "ann", Role: wire.AccessOperator, From: "10.0.0.1"})
	err := l.Request(ctx, "GET", "/v1/x", []string{"bob"}, 200)
	if reply, ok := errors.AsType[*wire.Error](err); !ok || reply.Code != wire.CodeNoLeader || !strings.Contains(reply.Message, "cannot write its audit trail") {
		t.Errorf("a read: %v", err)
	}
	log.add(t, wire.CmdStopJob, wire.StopJob{Job: "j"})
	follow(t, l, log)
	failures, ok := l.Metrics()[0].(prometheus.Counter)
	poll.Until(t, "the failed write is counted", func() bool { return ok && testutil.ToFloat64(failures) >= 2 })
	if err := os.Remove(obstacle); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the line of the write", func() bool { // the line of a retry may precede it
		return slices.ContainsFunc(readAll(t, l, audit.Query{}), func(line wire.AuditLine) bool { return line.On == "j" })
	})
	if err := l.Request(ctx, "GET", "/v1/x", []string{"bob"}, 200); err != nil {
		t.Error(err)
	}
	if f := fault(t, l, nil); f != "" {
		t.Error(f)
	}
}
