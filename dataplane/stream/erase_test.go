package stream_test

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// serversWith returns the names of the servers that have a file containing text.
func (c *trio) serversWith(text string) (names []string) {
	c.t.Helper()
	err := filepath.WalkDir(c.dir, func(path string, entry fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) { // the running servers may delete files
			return nil
		}
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		if bytes.Contains(data, []byte(text)) {
			name, _ := filepath.Rel(c.dir, path)
			names = append(names, name[:2])
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	if err != nil {
		c.t.Fatal(err)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Erased shards are gone from every server's files, including a server that was down during the erasure. Later shards
// are kept.
func TestEraseShards_RemovesShardsFromEveryServer(t *testing.T) {
	t.Parallel()
	c, set := newTrio(t), strings.Repeat("ab", 32)
	erase := func(name string, erasure uint64) {
		t.Helper()
		await(t, name+" erases", func() error { return c.servers[name].EraseShards(t.Context(), erasure) })
	}
	publish := func(name, text string) {
		t.Helper()
		conn, err := c.servers[name].Connect(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		await(t, "published", func() error { return conn.PublishShard(t.Context(), set, 0, [][]byte{[]byte(text)}) })
	}
	if err := c.open("c1").EraseShards(t.Context(), 1); err == nil {
		t.Error("a server that does not run has erased its shards")
	}
	c.settle()
	publish("c1", "of a student alone")
	if got := c.serversWith("of a student"); !slices.Equal(got, []string{"c1"}) {
		t.Fatalf("before it is on %v", got)
	}
	erase("c1", 1)
	if got := c.serversWith("of a student"); len(got) > 0 {
		t.Errorf("alone: it is still on %v", got)
	}

	c.open("c2")
	c.open("c3")
	c.settle()
	publish("c2", "of a student")
	await(t, "all have it", func() error {
		if got := c.serversWith("of a student"); len(got) != 3 {
			return errors.New(strings.Join(got, " "))
		}
		return nil
	})
	if err := c.servers["c1"].AwaitReservation(t.Context(), "c3"); err != nil {
		t.Fatal(err)
	}
	c.stop("c3")
	erase("c1", 2)
	erase("c2", 2)
	publish("c1", "of another one")
	c.open("c3")
	c.settle()
	erase("c3", 2)
	if got := c.serversWith("of a student"); len(got) > 0 {
		t.Errorf("it is still on %v", got)
	}
	conn, err := c.servers["c3"].Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if got, err := conn.FetchShard(t.Context(), set, 0, 1); err != nil || string(got[0]) != "of another one" {
		t.Errorf("what was published afterwards: %q, %v", got, err)
	}
}

// A restarted server reconfigures its streams, but must keep the number of the last erasure.
func TestEraseShards_IsNotRepeatedAfterRestart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := server(t, dir, "", 0)
	await(t, "erased", func() error { return s.EraseShards(t.Context(), 3) })
	c := connect(t, s)
	if err := c.PublishShard(t.Context(), "set", 0, [][]byte{[]byte("later")}); err != nil {
		t.Fatal(err)
	}
	c.Close()
	s.Close()
	s = server(t, dir, "", 0)
	defer s.Close()
	await(t, "erased", func() error { return s.EraseShards(t.Context(), 3) })
	c = connect(t, s)
	defer c.Close()
	if got, err := c.FetchShard(t.Context(), "set", 0, 1); err != nil || string(got[0]) != "later" {
		t.Errorf("what was published after the erasure: %q, %v", got, err)
	}
}
