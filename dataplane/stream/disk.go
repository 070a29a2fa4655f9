package stream

import (
	"errors"
	"fmt"
	"math/bits"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"cohort/dataplane/support/host"
)

// minFreeBytes is how many bytes must be free before a server that found its disk full is
// restarted.
const minFreeBytes = 32 << 20

// restartPause is the minimum time between two restarts, in case probeDisk misses a lasting fault.
const restartPause = 30 * time.Second

// stopIfDiskFailed handles a NATS server that has failed to write, and will therefore never write again. While the fault
// lasts, it returns an error. Afterwards it stops the server, so that the caller can start a new one.
// It does nothing for a healthy server. The caller holds configMu.
func (s *Server) stopIfDiskFailed() error {
	running := s.running()
	if running == nil || (running.JetStreamEnabled() && !s.diskFailed.Load()) {
		return nil
	}
	s.mu.Lock()
	s.replicas = 0 // marks the streams as not ready
	s.mu.Unlock()
	room, err := freeBytes(s.c.Dir)
	if err != nil {
		return err
	}
	if room < minFreeBytes {
		return fmt.Errorf("stream server: the disk of %s is full: %d MiB are free, %d are needed", s.c.Dir, room>>20, minFreeBytes>>20)
	}
	if time.Since(s.restarted) < restartPause {
		return fmt.Errorf("stream server: a write to %s has failed again", s.c.Dir)
	}
	if err := probeDisk(s.c.Dir); err != nil {
		return fmt.Errorf("stream server: the disk is faulty: %w", err)
	}
	s.c.Logger.Warn("a write of the stream has failed: restarting its server", "free_mib", room>>20)
	s.restarted = time.Now()
	s.stop()
	return nil
}

// probeDisk writes and syncs a temporary file.
func probeDisk(dir string) error {
	const size = 64 << 10
	f, err := os.CreateTemp(dir, ".probe-")
	if err != nil {
		return err
	}
	_, err = f.Write(make([]byte, size))
	return errors.Join(err, f.Sync(), f.Close(), os.Remove(f.Name()))
}

// streamSizes returns the maximum sizes in bytes of the shard stream, and of each of the two log streams. Together they use
// at most five eighths of the available space, because the Raft log and the blobs are usually on the same disk. In a cluster, the
// disk of the member that creates the streams determines the sizes. They are powers of two, so that they rarely change.
func (s *Server) streamSizes() (shards, logs int64) {
	room, err := freeBytes(s.c.Dir)
	running := s.running()
	if err != nil || running == nil {
		return shardBytes, logBytes
	}
	if info, err := running.Jsz(&server.JSzOptions{}); err == nil {
		room += int64(info.Store)
	}
	return min(shardBytes, powerOfTwo(room/2)), min(logBytes, powerOfTwo(room/16))
}

// powerOfTwo rounds n down to a power of two, and returns at least 1.
func powerOfTwo(n int64) int64 { return 1 << max(0, bits.Len64(uint64(max(0, n)))-1) }

// freeBytes returns how many bytes an unprivileged process can still write to the disk of dir.
func freeBytes(dir string) (int64, error) {
	_, free, err := host.DiskSpace(dir)
	if err != nil {
		return 0, fmt.Errorf("cannot check the free space of %s: %w", dir, err)
	}
	return free, nil
}

// isDiskFull reports whether the arguments of a NATS log message include a disk-full error.
func isDiskFull(args []any) bool {
	for _, a := range args {
		if err, ok := a.(error); ok && (errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)) {
			return true
		}
	}
	return false
}

// isFatalWriteError reports whether a NATS log message says that the writes of a stream or a Raft group have ended. The cause does
// not matter, and NATS often passes it on only as text.
func isFatalWriteError(format string) bool {
	return strings.Contains(strings.ToLower(format), "critical write error")
}
