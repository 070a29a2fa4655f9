package systemtest

import (
	"crypto/rand"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest/atresttest"
	"cohort/dataplane/lake"
	"cohort/dataplane/stream"
	"cohort/dataplane/support/poll"
)

// eraseStudent commits a student's erasure and removes the student from the attempt log.
func eraseStudent(t *testing.T, leader *coordinator.Node, api *client.Client, student string) {
	t.Helper()
	propose := func(number wire.Number, body any) {
		t.Helper()
		if out, err := proposeCommand(t.Context(), leader, number, body); err != nil || out.Code != wire.OK {
			t.Fatal(out, err)
		}
	}
	salt := []byte(rand.Text())
	f := wire.ForgottenStudent{Salt: salt, ID: wire.HashStudent(salt, student)}
	propose(wire.CmdForgetStudents, wire.ForgetStudents{Students: []wire.ForgottenStudent{f}})
	erase, blobs := wire.Erase{Students: []string{f.ID}}, api.Blobs(lake.ErrNotFound)
	for _, s := range leader.State().Read().AttemptSegments(0) {
		var all []wire.Attempt
		err := attempts.ReadSegment(t.Context(), blobs, s, func(a wire.Attempt) error {
			if a.Student == student {
				a = wire.Attempt{Seq: a.Seq}
			}
			all = append(all, a)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		without, err := attempts.WriteSegment(t.Context(), blobs, all)
		if err != nil {
			t.Fatal(err)
		}
		erase.Segments, erase.Removed = append(erase.Segments, without), append(erase.Removed, s.Hash)
	}
	propose(wire.CmdErase, erase)
}

// After a student is erased, no file on any of three coordinators contains the student's ID. This covers the attempt
// log and its index, unreferenced uploads, the stream, Raft's log and snapshots, and the free pages of databases. The
// ID does not come back, and other students' attempts are kept.
func TestErasure_RemovesStudentIDFromEveryDisk(t *testing.T) {
	if testing.Short() {
		t.Skip("three stream servers make their streams anew, which takes minutes with the race detector on a busy machine")
	}
	t.Parallel()
	dirs, streams := map[string]string{}, map[string]*stream.Server{}
	nodes := startThree(t, func(c *coordinator.Config) {
		own, err := lake.OpenDirStore(filepath.Join(c.DataDir, "blobs"))
		if err != nil {
			t.Fatal(err)
		}
		c.Own, c.Blobs, c.Retention = own, nil, wire.Retention{Grace: time.Nanosecond}
		if os.Getenv("COHORT_LOG") != "" {
			c.Logger = slog.New(slog.NewTextHandler(os.Stderr, nil))
		}
		dirs[c.ID], streams[c.ID] = c.DataDir, c.Stream
	})
	defer func() {
		for _, n := range nodes {
			if err := n.Close(); err != nil {
				t.Error(err)
			}
		}
	}()
	var addrs []string
	for _, n := range nodes {
		addrs = append(addrs, n.Addr())
	}
	api := client.New(addrs, client.Options{Actor: "tester", Patience: time.Minute})
	defer api.Close()
	leader := func() (found *coordinator.Node) {
		poll.Until(t, "a leader", func() bool {
			for _, n := range nodes {
				if n.IsLeader() && n.State().Read().Level() == wire.FeatureLevel {
					found = n
				}
			}
			return found != nil
		})
		return found
	}

	leader()
	student, search := rand.Text(), atresttest.NewSearch(t)
	search.Add("student", student)
	attemptsOf(t, api, student, "a1", "a2")
	attemptsOf(t, api, "bob", "b1")
	if got := loggedIDs(t, api); got != "a1 a2 b1" {
		t.Fatalf("attempts %s", got)
	}
	attemptsOf(t, api, student, "a3") // stays in the unsealed tail of the attempt log
	if _, _, err := api.Blobs().Put(t.Context(), strings.NewReader("an upload without a job: "+student)); err != nil {
		t.Fatal(err)
	}
	conn, err := streams["c1"].Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	poll.Until(t, "a shard in the stream", func() bool {
		return streams["c1"].Ready() && conn.PublishShard(t.Context(), strings.Repeat("ab", 32), 0, [][]byte{[]byte(student)}) == nil
	})
	where := func() (parts []string) {
		for id, dir := range dirs {
			for _, part := range search.In(t, filepath.Dir(dir)) {
				if !strings.HasPrefix(part, id) {
					t.Errorf("%s has %s", id, part)
				}
				parts = append(parts, part)
			}
		}
		slices.Sort(parts)
		return parts
	}
	var all []string
	for _, id := range coordinatorIDs {
		for _, part := range []string{"blobs", "gateway", "raft", "stream"} {
			all = append(all, fmt.Sprintf("%s/%s: student", id, part))
		}
	}
	poll.Until(t, "the student is on all disks", func() bool { return slices.Equal(where(), all) })
	old := leader().State().Read().AttemptSegments(0)[0].Hash
	text, err := lake.Read(t.Context(), api.Blobs(lake.ErrNotFound), old)
	if err != nil {
		t.Fatal(err)
	}

	eraseStudent(t, leader(), api, student)
	began := time.Now()
	poll.Until(t, "three clean disks", func() bool {
		v := leader().State().Read()
		clean := v.CleanedDisks()
		return len(clean) == 3 && !slices.ContainsFunc(clean, func(d *wire.CleanedDisk) bool { return d.Through != v.ErasedThrough() })
	})
	t.Logf("clean after %v", time.Since(began))
	if got := where(); len(got) > 0 {
		t.Errorf("the student is still in %v", got)
	}
	if _, _, err := api.Blobs().Put(t.Context(), strings.NewReader(string(text))); code(err) != wire.CodeConflict || !strings.Contains(err.Error(), "erased student") {
		t.Errorf("the old segment is taken again: %v", err)
	}
	if _, err := api.SendAttempts(t.Context(), "", student, []wire.Attempt{{ID: "new", Skill: "1"}}); code(err) != wire.CodeConflict {
		t.Errorf("a new attempt of the student: %v", err)
	}
	attemptsOf(t, api, "bob", "b1", "b2")
	if got := strings.Fields(loggedIDs(t, api)); !slices.Equal(got, []string{"b1", "b2"}) {
		t.Errorf("attempts %s", got)
	}
	if got := where(); len(got) > 0 {
		t.Errorf("the student has come back to %v", got)
	}
}
