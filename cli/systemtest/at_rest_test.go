package systemtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/cli/node"
	"cohort/coordinator/auth/access"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/atrest/atresttest"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/seedtest"
	"cohort/dkt/simulate"
)

// newStudents returns random ids of 20 characters.
func newStudents(t *testing.T, n int) (ids []string) {
	t.Helper()
	seed := seedtest.Seed(t)
	random := rand.New(rand.NewPCG(seed, 0))
	for range n {
		id := make([]byte, 20)
		for k := range id {
			id[k] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"[random.IntN(62)]
		}
		ids = append(ids, string(id))
	}
	return ids
}

// eventsOf writes a simulated event log for the given student IDs.
func eventsOf(t *testing.T, students []string) (path string) {
	t.Helper()
	var log bytes.Buffer
	if _, err := simulate.WriteCSV(&log, simulate.Config{Students: len(students), Skills: 5, Answers: 12, Seed: 3}); err != nil {
		t.Fatal(err)
	}
	lines := strings.SplitAfter(log.String(), "\n")
	for k, line := range lines[1:] {
		if fields := strings.SplitN(line, ",", 3); len(fields) == 3 { // order, student, remaining columns
			var at int
			if _, err := fmt.Sscan(fields[1], &at); err != nil {
				t.Fatal(err)
			}
			lines[k+1] = fields[0] + "," + students[at%len(students)] + "," + fields[2]
		}
	}
	return write(t, "events.csv", strings.Join(lines, ""))
}

// answersIn returns a student's answers in an event log as attempts, in log order.
func answersIn(t *testing.T, path, student string) (all []wire.Attempt) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if f := strings.Split(strings.TrimSpace(line), ","); f[1] == student { // order, student, item, skill, skill name, correct
			all = append(all, wire.Attempt{ID: f[0], Item: f[2], Skill: f[3], Correct: f[5] == "1"})
		}
	}
	return all
}

// use exercises the cluster. It trains and deploys a model on the students' answers, and sends their attempts using
// token. It records the job statuses, the job logs and the audit trail.
func (r *recorded) use(token string, students []string) {
	t := r.t
	t.Helper()
	mask := fmt.Sprintf("mask: {key: %q}", r.outside.mask)
	events := eventsOf(t, students)
	job := pipelineOf(fmt.Sprintf("data: {events: %q, window: 6}", events), mask, "register: {model: dkt}", openGates)
	trained := r.command(job, "job", "run", "-", "-q", "-o", "json")
	trained.expect(t, 0, "")
	r.command("", "deploy", "start", "dkt@latest", "--p99", "0s", "--calibration", "0").expect(t, 0, "")
	api := client.New([]string{r.addr}, client.Options{Token: token})
	defer api.Close()
	var first wire.AttemptsReply // the response to the last student's first attempt
	for _, student := range students {
		poll.Until(t, "an answer", func() (ok bool) {
			var err error
			first, err = api.SendAttempts(t.Context(), "", student, []wire.Attempt{{ID: "first of " + student, Skill: "1"}})
			return err == nil && first.Model != nil
		})
	}
	history := append(answersIn(t, events, students[len(students)-1]), wire.Attempt{ID: "first", Skill: "1"})
	if fresh, err := api.SendAttempts(t.Context(), "", "copy-of-"+students[0], history); err != nil || len(history) < 2 || len(first.P) == 0 || !maps.Equal(first.P, fresh.P) {
		t.Errorf("a student whom the model has learned from gets %v, a new one with the same %d answers %v: %v", first.P, len(history), fresh.P, err)
	}
	// Run a job that reads the attempt log, because that seals the log. The job has too few attempts to train a model.
	second := r.command(strings.Replace(pipelineOf("source: {kind: attempts}", mask), "weekly", "again", 1), "job", "run", "-", "-q", "-o", "json")
	if log, err := api.AttemptLog(t.Context()); err != nil || log.Sealed == 0 {
		t.Errorf("attempts are not sealed: %+v, %v", log, err)
	}
	for _, o := range []outcome{trained, second} {
		id := final(t, o).ID
		r.command("", "job", "status", id, "-o", "json").expect(t, 0, "")
		r.command("", "job", "logs", id, "-o", "json").expect(t, 0, "")
	}
	r.command("", "audit", "tail", "--since", "1h", "-o", "json").expect(t, 0, "")
	r.command("", "audit", "export", "--to", filepath.Join(r.records, "audit.jsonl")).expect(t, 0, "")
}

// The test searches the cluster's files for sensitive values. The cluster first runs without encryption and TLS, and
// the search must find plaintext. It then runs with both. Afterwards, no node file, log, network message, backup or
// command output may contain a token, a password, a private key, or a student ID from either phase.
func TestEncryption_LeavesNoStudentIDOrSecretInPlaintext(t *testing.T) {
	long(t)
	t.Parallel()
	dir, given, find := t.TempDir(), newOutside(t), atresttest.NewSearch(t)
	at := newPlaces(t, "c1", "c2")
	students := newStudents(t, 80)
	before, after := students[:40], students[40:]
	find.Add("student", append(before, after...)...)
	find.Add("admin token", given.admin)
	find.Add("password", given.hidden...)

	plain := startRecorded(t, dir, given, at)
	plain.coordinator("c1", node.Coordinator{})
	plain.worker("w1", node.TLS{})
	plain.env = []string{"COHORT_ADDR=" + plain.addr}
	plain.readSources()
	plain.use(given.admin, before)
	plain.command("", "operator", "snapshot", "save", filepath.Join(plain.records, "backup.zip")).expect(t, 0, "")
	poll.Until(t, "a notification", func() bool { return given.notified.Load() > 0 })
	plain.close()
	find.Add("private key", privateKeys(t, dir, atrest.Setting{}, "c1")...)
	want := []string{"c1/blobs: student", "c1/gateway: student", "c1/raft: student", "c1/signing.key: private key"}
	if got := find.In(t, dir); !slices.Equal(got, want) {
		t.Fatalf("without a key there are %v, want %v", got, want)
	}
	want = []string{"backup.zip: student"}
	if plain.messages != nil {
		want = append(want, "messages/http: admin token", "messages/http: student", "messages/worker: student")
	}
	if got := find.In(t, plain.records); !slices.Equal(got, want) {
		t.Fatalf("without TLS there are %v, want %v", got, want)
	}

	disk, backups := atrest.Setting{Key: atresttest.NewSecret(t)}, strings.TrimPrefix(atresttest.NewSecret(t), "file:")
	secure := startRecorded(t, dir, given, at)
	secure.atRest = disk
	secure.coordinator("c1", node.Coordinator{TLS: node.TLS{Mode: node.TLSOn}})
	first := secure.login()
	tokens := []string{first, secure.print("token", "create", "tester", "--role", "admin"), secure.print("operator", "join-token", "--role", "coordinator"), secure.print("operator", "join-token")}
	secure.worker("w1", node.TLS{JoinToken: tokens[3]})
	secure.use(tokens[1], after)
	// c2 joins last, so it receives the whole Raft log and every blob over the network. Joining earlier would make
	// training wait for c2's stream server.
	secure.coordinator("c2", node.Coordinator{Join: at.ports["c1"][:1], TLS: node.TLS{JoinToken: tokens[2]}})
	place := filepath.Join(dir, "backup") + "/"
	secure.command("", "operator", "snapshot", "save", place, "--key-file", backups).expect(t, 0, "")
	secure.command("", "operator", "snapshot", "inspect", place, "--key-file", backups).expect(t, 0, "")
	secure.command("", "operator", "snapshot", "inspect", place).expect(t, 4, "encrypted")
	poll.Until(t, "two voters", func() bool { return strings.Count(secure.command("", "node", "coordinators").out, "votes") == 1 })
	secure.close()

	for _, text := range append(tokens, secure.savedToken()) {
		secret, _ := access.ParseToken(text)
		find.Add("token", secret)
	}
	find.Add("private key", privateKeys(t, dir, disk, "c1", "c2", "w1")...)
	find.Add("secret of a disk", diskSecrets(t, strings.TrimPrefix(disk.Key, "file:"), backups)...)
	if got := append(find.In(t, dir), find.In(t, secure.records)...); len(got) > 0 {
		t.Errorf("in clear are %v", got)
	}
	for _, name := range secure.messages {
		if all, err := os.ReadDir(filepath.Join(secure.records, "messages", name)); err != nil || len(all) == 0 {
			t.Errorf("no message to %s was recorded: %v", name, err)
		}
	}
	recoverDir(t, dir, disk)
	if got := find.In(t, dir); len(got) > 0 {
		t.Errorf("after a recovery %v are in clear", got)
	}
}

// recoverDir runs "operator recover" on the first coordinator's data directory, which requires the encryption key.
func recoverDir(t *testing.T, dir string, disk atrest.Setting) {
	t.Helper()
	args := []string{"operator", "recover", "--yes", "--data-dir", filepath.Join(dir, "c1")}
	cohort(t, "", nil, args...).expect(t, 1, "--key-file")
	cohort(t, "", nil, append(args, "--key-file", strings.TrimPrefix(disk.Key, "file:"))...).expect(t, 0, "")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	_, err := node.Start(ctx, node.Config{Workers: 1, DataDir: dir, Logger: slog.New(slog.DiscardHandler)})
	if err == nil || !strings.Contains(err.Error(), "at_rest.key") {
		t.Error(errors.New("it started without the key"), err)
	}
}
