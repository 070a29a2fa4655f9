package consensus

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/atrest/atresttest"
	"cohort/dataplane/support/poll"
)

// mention commits a command that contains text but does not change the state.
func mention(t *testing.T, n *Node, text string) {
	t.Helper()
	env, err := state.Envelope(wire.CmdStopJob, wire.StopJob{Job: text}, "test", "")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.Propose(t.Context(), env); err != nil {
		t.Fatal(err)
	}
}

func findSecret(t *testing.T, dir string) []string {
	t.Helper()
	return append(filesWith(t, dir, secretText), filesWith(t, dir, secretBase64)...)
}

// After Compact, no file contains data of the deleted commands, not even in free pages or in the leftovers of a killed
// process. Commands that are committed during and after Compact survive a restart.
func TestCompact_RemovesEarlierCommandsFromAllFiles(t *testing.T) {
	t.Parallel()
	for name, keys := range map[string]*atrest.Keyring{"plain": nil, "encrypted": atresttest.NewKeyring(t)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			n := member(t, dir, keys)
			level(t, n, wire.FeatureLevel)
			silence(t, n, "stays")
			for range 50 {
				mention(t, n, strings.Repeat(secretText, 1000)) // more data than the later writes can overwrite
			}
			if err := n.raft.Snapshot().Error(); err != nil {
				t.Fatal(err)
			}
			if found := findSecret(t, dir); (len(found) == 0) != (keys != nil) {
				t.Fatalf("before it is in %v", found)
			}
			if n.Compacted() != 0 {
				t.Error("compacted before it began")
			}
			silence(t, n, "the end of it")
			_, at := n.LogIndexes()
			var writers sync.WaitGroup
			for k := range 4 {
				writers.Go(func() {
					for m := range 25 {
						silence(t, n, fmt.Sprint("meanwhile ", k, m))
					}
				})
			}
			for range 5 {
				if err := n.Compact(t.Context(), at); err != nil {
					t.Error(err)
				}
			}
			writers.Wait()
			if found := findSecret(t, dir); len(found) > 0 {
				t.Errorf("afterwards it is in %v", found)
			}
			if first, err := n.logs.FirstIndex(); first != at || err != nil || n.Compacted() != at {
				t.Errorf("the log begins at %d, %v, want %d", first, err, at)
			}
			if err := n.Compact(t.Context(), at+1000); err == nil {
				t.Error("commands that are not there yet were removed")
			}
			if err := n.Close(); err != nil {
				t.Fatal(err)
			}

			killed := filepath.Join(dir, snapshotDir, "2-9-1"+unfinished)
			if err := errors.Join(os.Mkdir(killed, 0o700), os.WriteFile(filepath.Join(killed, "state.bin"), []byte(secretText), 0o600),
				os.WriteFile(filepath.Join(dir, logFile+newSuffix), []byte(secretText), 0o600)); err != nil {
				t.Fatal(err)
			}
			n = member(t, dir, keys)
			if err := n.Barrier(t.Context()); err != nil {
				t.Fatal(err)
			}
			if got := len(n.state.Read().Silences(nil)); got != 102 {
				t.Errorf("after a restart there are %d records", got)
			}
			if found := findSecret(t, dir); len(found) > 0 || n.Compacted() != at {
				t.Errorf("after a restart it is in %v", found)
			}
			if err := n.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}

// A follower that was offline receives a snapshot instead of the removed entries. A follower that has compacted its own
// log keeps replicating from the leader.
func TestCompact_LetsFollowersCatchUp(t *testing.T) {
	t.Parallel()
	lead, _ := overTCP(t, "c1", t.TempDir(), true)
	level(t, lead, wire.FeatureLevel)
	dir := t.TempDir()
	join := func() *Node {
		n, at := overTCP(t, "c2", dir, false)
		if err := errors.Join(n.Enter(lead.Cluster()), lead.Admit(t.Context(), Member{Peer{"c2", at}, false})); err != nil {
			t.Fatal(err)
		}
		return n
	}
	has := func(n *Node, count int) {
		t.Helper()
		poll.Until(t, fmt.Sprint("the follower has ", count), func() bool { return len(n.state.Read().Silences(nil)) == count })
	}
	follower := join()
	silence(t, lead, "1")
	has(follower, 1)
	_, at := follower.LogIndexes()
	if err := follower.Compact(t.Context(), at); err != nil {
		t.Fatal(err)
	}
	silence(t, lead, "2")
	has(follower, 2)
	if err := follower.Close(); err != nil {
		t.Fatal(err)
	}
	for k := range 20 {
		silence(t, lead, fmt.Sprint("away ", k))
	}
	_, at = lead.LogIndexes()
	if err := lead.Compact(t.Context(), at); err != nil {
		t.Fatal(err)
	}
	follower = join()
	has(follower, 22)
	silence(t, lead, "3")
	has(follower, 23)
	if got, _ := filepath.Glob(filepath.Join(dir, snapshotDir, "*")); len(got) != 2 {
		t.Errorf("the follower has the snapshots %v, want its own and the leader's", got)
	}
}
