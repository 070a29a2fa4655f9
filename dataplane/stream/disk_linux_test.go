package stream_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/stream"
	"cohort/dataplane/support/poll"
)

// smallDisk mounts a tmpfs of size MiB and returns its path.
func smallDisk(t *testing.T, size int) string {
	t.Helper()
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=%dm", size)); err != nil {
		t.Skipf("a small file system cannot be mounted here: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(dir, syscall.MNT_DETACH); err != nil {
			t.Errorf("unmount %s: %v", dir, err)
		}
	})
	return dir
}

// fill uses up all free space of a disk.
func fill(t *testing.T, dir string) (path string) {
	t.Helper()
	path = filepath.Join(dir, "ballast")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close() //nolint:errcheck // the disk is full, so errors are expected
	for piece := make([]byte, 64<<10); ; {
		if _, err := f.Write(piece); errors.Is(err, syscall.ENOSPC) {
			return path
		} else if err != nil {
			t.Fatal(err)
		}
	}
}

// alone returns the member list for a standalone server.
func alone() map[string]string { return map[string]string{"cohort": ""} }

func TestStream_RecoversFromFullDisk(t *testing.T) {
	t.Parallel()
	dir := smallDisk(t, 128)
	s := server(t, dir, "", 0)
	defer s.Close()
	c := connect(t, s)
	defer c.Close()
	message := [][]byte{bytes.Repeat([]byte{1}, dataplane.MaxMessage)}
	if err := c.PublishShard(t.Context(), "set", 0, message); err != nil {
		t.Fatal(err)
	}
	ballast := fill(t, dir)
	if err := c.PublishShard(t.Context(), "set", 1, message); err == nil {
		t.Fatal("a full disk took a shard")
	}
	if err := s.Follow(t.Context(), alone()); err == nil || !strings.Contains(err.Error(), "the disk of "+dir+" is full") || s.Ready() {
		t.Errorf("with a full disk: %v, ready: %v", err, s.Ready())
	}
	if err := os.Remove(ballast); err != nil {
		t.Fatal(err)
	}
	if err := s.Follow(t.Context(), alone()); err != nil || !s.Ready() {
		t.Fatalf("with room again: %v, ready: %v", err, s.Ready())
	}
	mustPublish(t, c, 1, message) // retry, because the client needs a moment to reconnect
	for shard := range 2 {
		if _, err := c.FetchShard(t.Context(), "set", shard, 1); err != nil {
			t.Error(err)
		}
	}
}

// mustPublish publishes a shard. It retries for 30 seconds, because the server may respond late on a busy machine.
func mustPublish(t *testing.T, c *stream.Conn, shard int, messages [][]byte) {
	t.Helper()
	poll.Every(10*time.Millisecond).Within(30*time.Second).UntilNoError(t, fmt.Sprint("room for shard ", shard), func() error {
		return c.PublishShard(t.Context(), "set", shard, messages)
	})
}

func TestStream_LeavesFreeDiskSpace(t *testing.T) {
	t.Parallel()
	const size = 128
	dir := smallDisk(t, size)
	s := server(t, dir, "", 0)
	defer s.Close()
	c := connect(t, s)
	defer c.Close()
	message := [][]byte{bytes.Repeat([]byte{1}, dataplane.MaxMessage)}
	for shard := range 2 * size {
		mustPublish(t, c, shard, message)
		var disk syscall.Statfs_t
		if err := syscall.Statfs(dir, &disk); err != nil {
			t.Fatal(err)
		}
		if disk.Bavail < disk.Blocks/4 {
			t.Fatalf("after shard %d %d blocks of %d are free", shard, disk.Bavail, disk.Blocks)
		}
	}
	if _, err := c.FetchShard(t.Context(), "set", 2*size-1, 1); err != nil {
		t.Error(err)
	}
}
