package stream_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"cohort/dataplane"
	"cohort/dataplane/stream"
	"cohort/dataplane/support/leaktest"
	"cohort/dataplane/support/poll"
)

// lineDetector is a log writer that notices a line.
type lineDetector struct {
	pattern *regexp.Regexp
	isSeen  atomic.Bool
}

func (d *lineDetector) Write(line []byte) (int, error) {
	if d.pattern.Match(line) {
		d.isSeen.Store(true)
	}
	return len(line), nil
}

func (d *lineDetector) logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(d, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

// makeIndexPipe puts a named pipe in the place of a file store's index. NATS then blocks while it opens the store, until a writer
// has opened and closed the pipe.
func makeIndexPipe(t *testing.T, store string) (path string) {
	t.Helper()
	path = filepath.Join(store, "msgs", "index.db")
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.RemoveAll(path)); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// closeDuringCreation calls Follow until NATS reads the pipe, and then closes the server. NATS can continue once the detector has
// seen its line.
func closeDuringCreation(t *testing.T, s *stream.Server, members map[string]string, pipePath string, detector *lineDetector) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var owner sync.WaitGroup
	owner.Go(func() {
		_ = poll.Every(20*time.Millisecond).Retry(ctx, func() error { return s.Follow(ctx, members) }) // the blocked creation may fail it
		<-ctx.Done()
		s.Close()
	})
	var pipe *os.File
	poll.UntilNoError(t, "NATS reads the index", func() (err error) {
		pipe, err = os.OpenFile(pipePath, os.O_WRONLY|syscall.O_NONBLOCK, 0) // fails until the pipe has a reader
		return err
	})
	cancel()
	poll.Until(t, "the shutdown has begun", detector.isSeen.Load)
	if err := errors.Join(os.Remove(pipePath), pipe.Close()); err != nil {
		t.Error(err)
	}
	owner.Wait()
}

// The test is not parallel, because it inspects all goroutines.
func TestClose_StopsStreamThatIsBeingCreated(t *testing.T) {
	earlier := goleak.IgnoreCurrent()
	dir := t.TempDir()
	detector := &lineDetector{pattern: regexp.MustCompile(`finishes its requests|"JetStream Shutdown"`)}
	s, err := stream.NewServer(stream.ServerConfig{Name: "c1", Dir: dir, Logger: detector.logger()})
	if err != nil {
		t.Fatal(err)
	}
	members := map[string]string{"c1": ""}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.Follow(canceled, members); !errors.Is(err, context.Canceled) { // starts the server, but creates no stream
		t.Fatalf("Follow() = %v, want %v", err, context.Canceled)
	}
	pipePath := makeIndexPipe(t, filepath.Join(dir, "jetstream", "$G", "streams", dataplane.StreamShards))

	closeDuringCreation(t, s, members, pipePath, detector)
	if err := leaktest.Find(t.Context(), earlier); err != nil {
		t.Error(err)
	}
}

// The test is not parallel, because it inspects all goroutines.
func TestClose_StopsRaftLogThatIsBeingOpened(t *testing.T) {
	earlier := goleak.IgnoreCurrent()
	c := settledTrio(t)
	c.stop("c3")
	logs, err := filepath.Glob(filepath.Join(c.dir, "c3", "cluster", "jetstream", "$SYS", "_js_", "S-*"))
	if err != nil || len(logs) == 0 {
		t.Fatalf("got the Raft logs %v and the error %v, want at least one log", logs, err)
	}
	pipePath := makeIndexPipe(t, logs[0])
	detector := &lineDetector{pattern: regexp.MustCompile(`Initiating JetStream Shutdown`)}
	c.log = detector.logger()
	restarted := c.open("c3")
	members := map[string]string{}
	for name, s := range c.servers {
		members[name] = s.Route()
	}

	closeDuringCreation(t, restarted, members, pipePath, detector)
	c.stop("c1")
	c.stop("c2")
	if err := leaktest.Find(t.Context(), earlier); err != nil {
		t.Error(err)
	}
}
