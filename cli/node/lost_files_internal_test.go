package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/atrest/atresttest"
	"cohort/dataplane/support/tiertest"
)

// usedDirectory is the data directory of a stopped single coordinator that has acknowledged writes.
type usedDirectory struct {
	config   Coordinator
	token    string // the first admin's token
	attempts int    // number of acknowledged attempts of the student "ann"
}

func (d *usedDirectory) connect(t *testing.T, n *CoordinatorNode) *client.Client {
	t.Helper()
	api := client.New([]string{n.URL()}, client.Options{Token: d.token, Patience: time.Minute})
	t.Cleanup(api.Close)
	return api
}

func (d *usedDirectory) answer(t *testing.T, api *client.Client) {
	t.Helper()
	d.attempts++
	if _, err := api.SendAttempts(t.Context(), "", "ann", []wire.Attempt{{ID: fmt.Sprint(d.attempts), Skill: "1"}}); err != nil {
		t.Fatal(err)
	}
}

func (d *usedDirectory) awaitNewToken(t *testing.T) {
	t.Helper()
	old := d.token
	pollUntil(t, "the admin token", func(context.Context) error {
		text, err := os.ReadFile(filepath.Join(d.config.DataDir, "admin.token"))
		d.token = strings.TrimSpace(string(text))
		if err == nil && d.token == old {
			return errors.New("the token has not changed")
		}
		return err
	})
}

// newUsedDirectory stores attempts in a sealed segment, a Raft snapshot and the Raft log. If secure is true, the
// coordinator uses TLS and encryption at rest.
func newUsedDirectory(t *testing.T, secure bool) usedDirectory {
	t.Helper()
	const anyPort = "127.0.0.1:0"
	d := usedDirectory{config: Coordinator{
		ID: "c1", DataDir: t.TempDir(), HTTP: anyPort, Raft: anyPort, RaftMultiplier: 1, Logger: slog.New(slog.DiscardHandler),
	}}
	if secure {
		d.config.TLS.Mode = TLSBoth // with TLS alone, only nodes may seal attempts
		d.config.AtRest = atrest.Setting{Key: atresttest.NewSecret(t)}
	}
	n, err := StartCoordinator(t.Context(), d.config)
	if err != nil {
		t.Fatal(err)
	}
	defer closeCoordinator(t, n)
	api := d.connect(t, n)
	if secure {
		d.config.TLS.Mode = TLSOn
		d.awaitNewToken(t)
	}
	d.answer(t, api)
	if _, err := api.SealAttempts(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	d.answer(t, api)
	// An erasure saves a Raft snapshot, and deletes the log entries before it.
	if _, err := api.ForgetStudents(t.Context(), wire.ForgetStudentsRequest{Students: []wire.StudentToForget{{Student: "bob"}}}); err != nil {
		t.Fatal(err)
	}
	pollUntil(t, "the erasure", func(ctx context.Context) error {
		r, err := api.Forgotten(ctx)
		if err == nil && (r.Students[0].Erased == 0 || len(r.Disks) > 0) {
			return errors.New("the disk is not clean yet")
		}
		return err
	})
	d.answer(t, api)
	return d
}

func closeCoordinator(t *testing.T, n *CoordinatorNode) {
	t.Helper()
	if err := n.Close(); err != nil {
		t.Error(err)
	}
}

// variablePart matches the hashes, numbers and stream names in a path.
var variablePart = regexp.MustCompile(`/[0-9a-f]{2}/[0-9a-f]{64}|[0-9][0-9-]*|/streams/[A-Z]+`)

// fileKinds returns the relative path of one file of each kind in the directory. Files have the same kind if their
// paths differ only in variable parts.
func (d *usedDirectory) fileKinds(t *testing.T) []string {
	t.Helper()
	byKind := map[string]string{}
	err := fs.WalkDir(os.DirFS(d.config.DataDir), ".", func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			byKind[variablePart.ReplaceAllString(path, "*")] = path
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return slices.Sorted(maps.Values(byKind))
}

func (d *usedDirectory) clone(t *testing.T) *usedDirectory {
	t.Helper()
	clone := *d
	clone.config.DataDir = t.TempDir()
	err := os.CopyFS(clone.config.DataDir, os.DirFS(d.config.DataDir))
	if err := errors.Join(err, os.Chmod(filepath.Join(clone.config.DataDir, "signing.key"), 0o600)); err != nil {
		t.Fatal(err)
	}
	return &clone
}

// truncateFile keeps the first quarter of a file. Half of a bbolt file is often unused.
func truncateFile(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	return os.Truncate(path, info.Size()/4)
}

func TestStartCoordinator_NeverLosesDataSilentlyOnCorruptFile(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	damages := map[string]func(path string) error{
		"deleted":   os.Remove,
		"emptied":   func(path string) error { return os.Truncate(path, 0) },
		"truncated": truncateFile,
	}
	setups := map[string]bool{"secure": true, "plain": false}
	if testing.Short() {
		delete(damages, "deleted")
		delete(damages, "truncated")
		delete(setups, "plain")
	}
	for setup, secure := range setups {
		t.Run(setup, func(t *testing.T) {
			t.Parallel()
			original := newUsedDirectory(t, secure)
			files := original.fileKinds(t)
			for _, part := range []string{"blobs/", "gateway/", "raft/log.db", "raft/snapshots/", "stream/"} {
				if !slices.ContainsFunc(files, func(f string) bool { return strings.HasPrefix(f, part) }) {
					t.Fatalf("got the files %v, want one in %s", files, part)
				}
			}
			// The cases mostly wait for elections, so more of them run at once than t.Parallel would allow.
			var cases errgroup.Group
			cases.SetLimit(6)
			for _, file := range files {
				for name, corrupt := range damages {
					cases.Go(func() error {
						t.Run(file+"/"+name, func(t *testing.T) { original.clone(t).checkStart(t, file, corrupt) })
						return nil
					})
				}
			}
			_ = cases.Wait() // the subtests report their own failures
		})
	}
}

// checkStart damages a file and starts the coordinator. If the coordinator refuses to start, checkStart follows
// the advice in the error.
func (d *usedDirectory) checkStart(t *testing.T, file string, corrupt func(path string) error) {
	t.Helper()
	if err := corrupt(filepath.Join(d.config.DataDir, file)); err != nil {
		t.Fatal(err)
	}
	n, refusal := StartCoordinator(t.Context(), d.config)
	if refusal != nil {
		d.followAdvice(t, file, refusal.Error())
		return
	}
	defer closeCoordinator(t, n)
	if strings.HasPrefix(file, "blobs/") {
		awaitLostBlobAlert(t, d.connect(t, n))
		return
	}
	d.checkWrites(t, n, d.attempts)
}

func (d *usedDirectory) followAdvice(t *testing.T, file, refusal string) {
	t.Helper()
	path := filepath.Join(d.config.DataDir, file)
	cause := path
	if strings.HasPrefix(file, "raft/snapshots/") {
		cause = filepath.Dir(path)
	}
	if !strings.Contains(refusal, cause) {
		t.Errorf("the error %q does not name %s", refusal, cause)
	}
	want := d.attempts
	switch {
	case strings.Contains(refusal, "cohort operator recover --data-dir "+d.config.DataDir):
		want = d.recover(t)
		if filepath.Base(file) == "state.bin" { // only the entries after the snapshot remain
			d.checkNewCluster(t, want)
			return
		}
		if file != "raft/log.db" && want != d.attempts {
			t.Errorf("%d attempts were recovered, want all %d", want, d.attempts)
		}
	case strings.Contains(refusal, "delete "+path):
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	case strings.Contains(refusal, "restore "+path):
		return
	default:
		t.Fatalf("the error %q names no remedy", refusal)
	}
	n, err := StartCoordinator(t.Context(), d.config)
	if err != nil {
		t.Fatalf("after following the advice in %q: %v", refusal, err)
	}
	defer closeCoordinator(t, n)
	d.checkWrites(t, n, want)
}

// checkNewCluster checks that the coordinator starts and has the given number of attempts, although it has lost its
// certificate authority.
func (d *usedDirectory) checkNewCluster(t *testing.T, attempts int) {
	t.Helper()
	n := mustStartCoordinator(t, d.config)
	if d.token != "" {
		d.awaitNewToken(t)
	}
	pollUntil(t, "the student", func(ctx context.Context) error {
		student, err := d.connect(t, n).Student(ctx, "", "ann")
		if err == nil && (attempts == 0 || len(student.History) != attempts) {
			t.Errorf("got %d attempts, want %d and at least 1", len(student.History), attempts)
		}
		return err
	})
}

// recover recovers the directory, and returns the number of attempts that the recovery has promised.
func (d *usedDirectory) recover(t *testing.T) int {
	t.Helper()
	r, err := PlanRecovery(t.Context(), d.config.DataDir, d.config.ID, d.config.AtRest, d.config.Logger)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(r.Run(), r.Close()); err != nil {
		t.Fatal(err)
	}
	return int(r.Holds.Attempts)
}

// checkWrites checks that the coordinator has the erasure and the given number of attempts, and accepts new writes.
func (d *usedDirectory) checkWrites(t *testing.T, n *CoordinatorNode, attempts int) {
	t.Helper()
	api := d.connect(t, n)
	pollUntil(t, "the erasure record", func(ctx context.Context) error { // the token is unknown until the log is replayed
		r, err := api.Forgotten(ctx)
		if err == nil && len(r.Students) != 1 {
			t.Fatalf("got %d erasure records, want 1", len(r.Students))
		}
		return err
	})
	d.answer(t, api)
	student, err := api.Student(t.Context(), "", "ann")
	if err != nil || len(student.History) != attempts+1 {
		t.Errorf("got %d attempts and error %v, want %d", len(student.History), err, attempts+1)
	}
	pollUntil(t, "the stream server", func(context.Context) error {
		if !n.current().stream.Ready() {
			return errors.New("it is not ready")
		}
		return nil
	})
}

// awaitLostBlobAlert asks for a verification, so that the test need not wait for the background scrub.
func awaitLostBlobAlert(t *testing.T, api *client.Client) {
	t.Helper()
	pollUntil(t, "the alert "+jobfile.WhenBlobLost, func(ctx context.Context) error {
		if _, err := api.Verify(ctx, wire.VerifyRequest{}); err != nil {
			return err
		}
		alerts, err := api.Alerts(ctx, 0)
		if !slices.ContainsFunc(alerts, func(a wire.AlertView) bool { return a.Rule == jobfile.WhenBlobLost }) {
			return errors.Join(err, fmt.Errorf("the alerts are %v", alerts))
		}
		return nil
	})
}
