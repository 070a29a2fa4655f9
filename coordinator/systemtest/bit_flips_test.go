package systemtest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	bolt "go.etcd.io/bbolt"

	"cohort/coordinator"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
)

// liveData returns the paths of all files under the subdirectory kind of a coordinator's data directory.
func liveData(t *testing.T, dir, kind string) (files []string) {
	t.Helper()
	err := filepath.WalkDir(filepath.Join(dir, kind), func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			files = append(files, path)
		}
		return err
	})
	if err != nil || len(files) == 0 {
		t.Fatalf("%s: got files %v and error %v", kind, files, err)
	}
	return files
}

// liveOffsets returns the offsets of the bytes that a test may corrupt. For a bbolt file, it omits zero bytes and free
// pages.
func liveOffsets(t *testing.T, path string, content []byte) (offsets []int) {
	t.Helper()
	if filepath.Ext(path) != ".db" {
		for k := range content {
			offsets = append(offsets, k)
		}
		return offsets
	}
	db, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true, PreLoadFreelist: true})
	if err != nil {
		t.Fatal(err)
	}
	size := db.Info().PageSize
	err = db.View(func(tx *bolt.Tx) error {
		for id := 0; ; id++ {
			page, err := tx.Page(id)
			if page == nil || err != nil {
				return err
			}
			if page.Type == "free" {
				continue
			}
			for k := id * size; k < (id+1+page.OverflowCount)*size; k++ {
				if content[k] != 0 {
					offsets = append(offsets, k)
				}
			}
			id += page.OverflowCount
		}
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	return offsets
}

// flipBit flips a random bit in one of the bytes that liveOffsets returns.
func flipBit(t *testing.T, path string, chance *rand.Rand) {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	offsets := liveOffsets(t, path, content)
	offset, bit := offsets[chance.IntN(len(offsets))], chance.IntN(8)
	t.Logf("flipping bit %d of byte %d in %s", bit, offset, path)
	content[offset] ^= 1 << bit
	if err := errors.Join(os.Chmod(path, 0o600), os.WriteFile(path, content, 0o600)); err != nil {
		t.Fatal(err)
	}
}

// classroom records the answers that a cluster has acknowledged: for each student, the skills answered, newest first.
type classroom map[string][]string

func (c classroom) answer(w *simCluster, student string) {
	w.t.Helper()
	skill := fmt.Sprint("skill-of-", student, "-", len(c[student]))
	if _, err := w.client("person").SendAttempts(w.t.Context(), "", student, []wire.Attempt{{ID: skill, Skill: skill}}); err != nil {
		w.t.Fatal(err)
	}
	c[student] = slices.Insert(c[student], 0, skill)
}

func (c classroom) check(w *simCluster, through string) {
	w.t.Helper()
	got, api := classroom{}, w.through(through)
	for student := range c {
		view, err := api.Student(w.t.Context(), "", student)
		if err != nil {
			w.t.Fatal(err)
		}
		for _, a := range view.History {
			got[student] = append(got[student], a.Skill)
		}
	}
	if diff := cmp.Diff(c, got); diff != "" {
		w.t.Fatalf("the answers differ from those that were acknowledged:\n%s", diff)
	}
}

// fillClassroom stores answers in a sealed segment, the attempt index, a snapshot and the Raft log.
func fillClassroom(w *simCluster) classroom {
	w.t.Helper()
	c := classroom{}
	for round := range 3 {
		for _, student := range []string{"ann", "bob", "cy", "ann", "bob"} {
			c.answer(w, student)
		}
		if round == 0 {
			if _, err := w.client("person").SealAttempts(w.t.Context(), 0); err != nil {
				w.t.Fatal(err)
			}
		}
		if round < 2 {
			sleep(3 * time.Second)
		}
	}
	return c
}

func frequentSnapshots(c *coordinator.Config) {
	c.Cut = consensus.Snapshots{Every: time.Second, After: 4, Keep: 2}
}

// COHORT_FLIPS sets the number of bit flips. Each flip is tested in a new cluster.
func TestBitFlips_AreRepaired(t *testing.T) {
	t.Parallel()
	kinds := []string{"raft/log.db", "gateway", "raft/snapshots", "raft/log.db", "blobs"}
	first, flips := seedtest.Seed(t), len(kinds)
	if n, err := strconv.Atoi(os.Getenv("COHORT_FLIPS")); err == nil {
		flips = n
	} else if testing.Short() {
		flips = 1
	}
	for k := range flips {
		t.Run(fmt.Sprint(k), func(t *testing.T) {
			t.Parallel()
			withMachines(t, 3, func(t *testing.T, w *simCluster, _ machines) {
				chance, acknowledged := rand.New(rand.NewPCG(first, uint64(k))), fillClassroom(w)
				victim, kind := coordinatorIDs[chance.IntN(3)], kinds[k%len(kinds)]
				w.awaitEqualStates()
				w.stopCoordinator(victim, false)
				files := liveData(t, filepath.Join(w.dir, victim), kind)
				path := files[chance.IntN(len(files))]
				flipBit(t, path, chance)
				w.startCoordinator(victim)
				acknowledged.check(w, victim)
				w.awaitVoter(victim)
				w.await(victim+" leads", time.Minute, func() bool {
					leader, _ := w.client("person").TransferLeadership(t.Context(), victim) // await retries after an error
					return leader == victim
				})
				acknowledged.answer(w, "bob")
				acknowledged.check(w, victim)
				w.awaitEqualStates()
				if kind == "blobs" {
					w.awaitGoodCopies(filepath.Base(path))
				}
			}, frequentSnapshots, raftOverTCP)
		})
	}
}

// misspell corrupts a coordinator's Raft log by replacing every occurrence of the JSON field name "Data". It returns
// the file's path and new content.
func misspell(w *simCluster, id string) (path, content string) {
	w.t.Helper()
	path = filepath.Join(w.dir, id, "raft", "log.db")
	text, err := os.ReadFile(path)
	content = strings.ReplaceAll(string(text), `"Data"`, `"Dat!"`)
	if err := errors.Join(err, os.WriteFile(path, []byte(content), 0o600)); err != nil {
		w.t.Fatal(err)
	}
	return path, content
}

func TestCorruptLog_IsNotRepairedWithoutQuorum(t *testing.T) {
	t.Parallel()
	withMachines(t, 3, func(t *testing.T, w *simCluster, _ machines) {
		acknowledged := fillClassroom(w)
		w.stopCoordinator("c3", false)
		w.net.Isolate("c2")
		path, corrupt := misspell(w, "c3")
		config, interrupt := w.coordinatorConfig("c3"), make(chan struct{})
		config.CancelRepair = interrupt
		time.AfterFunc(10*time.Second, func() { close(interrupt) })
		_, err := coordinator.Start(t.Context(), config)
		if err := errors.Join(err, config.Gossip.Transport.Shutdown()); !errors.Is(err, context.Canceled) {
			t.Errorf("an interrupted Start = %v, want context.Canceled", err)
		}
		started := make(chan struct{})
		go func() {
			defer close(started)
			w.startCoordinator("c3")
		}()
		sleep(time.Minute)
		if _, body := w.readiness("c3"); !strings.Contains(body, path) {
			t.Errorf("/ready = %s, want the name of the corrupt file", body)
		}
		if got, err := os.ReadFile(path); err != nil || string(got) != corrupt {
			t.Errorf("the corrupt file was changed without a quorum: %v", err)
		}
		w.net.Heal("c2")
		<-started
		w.awaitVoter("c3")
		w.awaitEqualStates()
		acknowledged.check(w, "c3")
	})
}

func TestCorruptLog_StopsASingleCoordinator(t *testing.T) {
	t.Parallel()
	withMachines(t, 1, func(t *testing.T, w *simCluster, _ machines) {
		fillClassroom(w)
		w.stopCoordinator("c1", false)
		path, _ := misspell(w, "c1")
		config := w.coordinatorConfig("c1")
		defer config.Gossip.Transport.Shutdown() //nolint:errcheck // the node never starts gossip
		_, err := coordinator.Start(t.Context(), config)
		if !errors.Is(err, consensus.ErrCorrupt) || !strings.Contains(err.Error(), path) {
			t.Errorf("Start = %v, want ErrCorrupt with the name of the file", err)
		}
	})
}
