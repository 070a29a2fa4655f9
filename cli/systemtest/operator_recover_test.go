package systemtest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/cli/node"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/atrest/atresttest"
	"cohort/dataplane/storage/badblock"
	"cohort/dataplane/storage/badblock/badblocktest"
	"cohort/dataplane/support/poll"
)

// singleCoordinator is a coordinator with encryption at rest that a test starts several times.
type singleCoordinator struct {
	t        *testing.T
	config   node.Coordinator
	students []string // each has one attempt
}

func newSingleCoordinator(t *testing.T) *singleCoordinator {
	t.Helper()
	c := &singleCoordinator{t: t, students: newStudents(t, 2), config: node.Coordinator{
		ID: "c1", DataDir: t.TempDir(), HTTP: "127.0.0.1:0", Raft: "127.0.0.1:0", RaftMultiplier: 1,
		AtRest: atrest.Setting{Key: atresttest.NewSecret(t)}, Logger: slog.New(slog.DiscardHandler),
	}}
	c.run(func(api *client.Client, _ []string) {
		for _, student := range c.students {
			if _, err := api.SendAttempts(t.Context(), "", student, []wire.Attempt{{ID: "1", Skill: "1"}}); err != nil {
				t.Fatal(err)
			}
		}
	})
	return c
}

// run starts the coordinator, calls use with a client and the environment for commands, and stops the coordinator.
func (c *singleCoordinator) run(use func(api *client.Client, env []string)) {
	c.t.Helper()
	n, err := node.StartCoordinator(c.t.Context(), c.config)
	if err != nil {
		c.t.Fatal(err)
	}
	api := client.New([]string{n.URL()}, client.Options{Patience: time.Minute})
	defer func() {
		api.Close()
		if err := n.Close(); err != nil {
			c.t.Error(err)
		}
	}()
	use(api, []string{"COHORT_ADDR=" + n.URL()})
}

// tearMetaPage corrupts the first meta page of the Raft log, and returns the file's new content.
func (c *singleCoordinator) tearMetaPage() []byte {
	c.t.Helper()
	path := filepath.Join(c.config.DataDir, "raft", "log.db")
	content, err := os.ReadFile(path)
	if err != nil {
		c.t.Fatal(err)
	}
	clear(content[40:80])
	if err := os.WriteFile(path, content, 0o600); err != nil {
		c.t.Fatal(err)
	}
	return content
}

func (c *singleCoordinator) recover(flags ...string) outcome {
	c.t.Helper()
	args := []string{"operator", "recover", "--data-dir", c.config.DataDir, "--key-file", strings.TrimPrefix(c.config.AtRest.Key, "file:")}
	return cohort(c.t, "", nil, append(args, flags...)...)
}

func (c *singleCoordinator) countAttempts(api *client.Client, student string) int {
	c.t.Helper()
	view, err := api.Student(c.t.Context(), "", student)
	if e, ok := errors.AsType[*wire.Error](err); err != nil && (!ok || e.Code != wire.CodeNotFound) {
		c.t.Fatal(err)
	}
	return len(view.History)
}

func TestRecover_KeepsAnEncryptedCopyUntilTheNextErasure(t *testing.T) {
	t.Parallel()
	c := newSingleCoordinator(t)
	c.run(func(_ *client.Client, env []string) { // an earlier erasure must not delete the copy
		cohort(t, "", env, "student", "forget", "earlier", "--unseen", "--yes", "--wait").expect(t, 0, "")
	})
	corrupt := c.tearMetaPage()
	c.recover().expect(t, 2, "may be lost")
	done := c.recover("--yes", "-o", "json")
	done.expect(t, 0, "meta page 0 is invalid")
	var result struct{ Copy string }
	if err := json.Unmarshal([]byte(done.out), &result); err != nil {
		t.Fatal(err)
	}
	find := atresttest.NewSearch(t)
	find.Add("student", c.students...)
	if got := find.In(t, c.config.DataDir); len(got) > 0 {
		t.Errorf("got plaintext in %v", got)
	}
	c.run(func(api *client.Client, env []string) {
		if got := c.countAttempts(api, c.students[0]); got != 1 {
			t.Errorf("got %d attempts, want 1", got)
		}
		cohort(t, "", env, "audit", "verify").expect(t, 0, "")
		if kept, err := os.ReadFile(filepath.Join(result.Copy, "log.db")); !bytes.Equal(kept, corrupt) {
			t.Errorf("the copy differs from the corrupt file: %v", err)
		}
		cohort(t, "", env, "student", "forget", c.students[0], "--yes", "--wait").expect(t, 0, "")
		if _, err := os.Stat(result.Copy); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("after an erasure, Stat of the copy = %v, want fs.ErrNotExist", err)
		}
	})
}

func TestRecover_SkipsABadBlockAndKeepsTheOriginalFile(t *testing.T) {
	t.Parallel()
	c := newSingleCoordinator(t)
	badblocktest.Break(t, filepath.Join(c.config.DataDir, "raft", "log.db"), 1)
	done := c.recover("--yes", "-o", "json")
	done.expect(t, 0, "input/output error")
	var result struct{ Copy string }
	if err := json.Unmarshal([]byte(done.out), &result); err != nil {
		t.Fatal(err)
	}
	if _, err := os.ReadFile(filepath.Join(result.Copy, "log.db.original")); !badblock.Is(err) {
		t.Errorf("reading the kept file returned %v, want the original's bad block", err)
	}
	c.run(func(api *client.Client, _ []string) {
		if got := c.countAttempts(api, c.students[1]); got != 1 {
			t.Errorf("got %d attempts, want 1", got)
		}
	})
}

func TestRecover_RefusesCorruptDataWhileAnotherCoordinatorRuns(t *testing.T) {
	t.Parallel()
	c := newSingleCoordinator(t)
	c.tearMetaPage()
	_, url := newFake(t, map[string][]any{"GET /v1/status": {wire.StatusReply{Node: "c2"}}})
	peers := fmt.Sprintf(`{"c2": {"http": %q}}`, strings.TrimPrefix(url, "http://"))
	if err := os.WriteFile(filepath.Join(c.config.DataDir, "peers.json"), []byte(peers), 0o600); err != nil {
		t.Fatal(err)
	}
	c.recover("--yes").expect(t, 5, "coordinator c2 is running")
}

func TestRecover_RepeatsLostErasures(t *testing.T) {
	t.Parallel()
	for name, isCorrupt := range map[string]bool{"corrupt": true, "intact": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newSingleCoordinator(t)
			salt := []byte("0123456789abcdef")
			list, err := json.Marshal(wire.ForgottenReply{Students: []*wire.ForgottenStudent{{ID: wire.HashStudent(salt, c.students[0]), Salt: salt}}})
			if err != nil {
				t.Fatal(err)
			}
			if isCorrupt {
				c.tearMetaPage()
			}
			c.recover("--yes", "--forgotten", write(t, "invalid.json", `{"students": [{}]}`)).expect(t, 2, "--forgotten")
			c.recover("--yes", "--forgotten", write(t, "forgotten.json", string(list))).expect(t, 0, "")
			c.run(func(api *client.Client, _ []string) {
				poll.Until(t, "the erasure", func() bool {
					r, err := api.Forgotten(t.Context())
					if err == nil && len(r.Students) != 1 {
						t.Fatalf("got %d erasure records, want 1", len(r.Students))
					}
					return err == nil && r.Students[0].Erased != 0 && len(r.Disks) == 0
				})
				erased := c.countAttempts(api, c.students[0])
				kept := c.countAttempts(api, c.students[1])
				if erased != 0 || kept != 1 {
					t.Errorf("the erased student has %d attempts and the other student %d, want 0 and 1", erased, kept)
				}
			})
		})
	}
}
