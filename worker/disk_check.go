package worker

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
	"time"
)

const (
	// diskStallSeconds is how long a small write may take before the disk counts as stalled.
	diskStallSeconds = 20
	diskCheckBytes   = 4 << 10
)

// checkDisk writes a small file to the data directory. The error is a clause about the worker; see wire.NodeFault. The
// channel is closed when the write has returned, because a write to a stalled disk cannot be interrupted.
func (n *Node) checkDisk(ctx context.Context) (<-chan struct{}, error) {
	written := make(chan struct{})
	var err error
	n.wg.Go(func() {
		defer close(written)
		err = n.cfg.WriteDisk(ctx, n.cfg.DataDir)
	})
	// Count ticks instead of elapsed time, so that the time in which this process is paused or starved does not count.
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for range diskStallSeconds {
		select {
		case <-written:
			return written, describeDiskError(err)
		case <-ctx.Done():
			return written, ctx.Err()
		case <-ticker.C:
		}
	}
	return written, fmt.Errorf("its disk is stalled: a write has taken more than %d s", diskStallSeconds)
}

// describeDiskError removes the random file name from an error, so that a lasting fault keeps the same text. It returns
// nil if the process has run out of file descriptors, which says nothing about the disk.
func describeDiskError(err error) error {
	if err == nil || errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
		return nil
	}
	if onPath, ok := errors.AsType[*fs.PathError](err); ok {
		err = onPath.Err
	}
	return fmt.Errorf("it cannot write to its data directory: %w", err)
}

// writeTempFile writes and syncs a small file in dir, and leaves nothing behind.
func writeTempFile(_ context.Context, dir string) error {
	f, err := os.CreateTemp(dir, "check-")
	if err != nil {
		return err
	}
	err = os.Remove(f.Name())
	if err == nil {
		_, err = f.Write(make([]byte, diskCheckBytes))
	}
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}
