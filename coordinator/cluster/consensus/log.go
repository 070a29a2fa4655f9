package consensus

import (
	"context"
	"io"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

// adaptLogger returns an hclog logger for raft that writes to log. Raft's errors become
// warnings, those about a silent member once they have lasted. All else becomes debug, since it means
// little to a person who runs a cluster. Each line is also handed to e, unless that is nil.
func adaptLogger(log *slog.Logger, e *elections) hclog.Logger {
	root := hclog.NewInterceptLogger(&hclog.LoggerOptions{Output: io.Discard, Level: hclog.Debug})
	root.RegisterSink(&sink{log: log, elections: e, reported: map[string]*report{}})
	return root
}

// warnEvery is how often the same message of raft is logged as a warning. Raft repeats it
// several times a second while a member is unreachable; the repetitions are logged as debug.
const warnEvery = time.Minute

// restartTime is for how long raft's errors about a member that does not answer are no warnings: it may only be
// restarted. A gap of the same length begins anew.
const restartTime = 10 * time.Second

// isAboutSilence reports whether a message of raft says that a member does not answer.
func isAboutSilence(msg string) bool {
	return strings.HasPrefix(msg, "failed to heartbeat") || strings.HasPrefix(msg, "failed to appendEntries") || strings.HasPrefix(msg, "failed to make request")
}

// report is when an error of raft was reported.
type report struct {
	first, last time.Time // of those without a gap
	warned      time.Time // when it was last logged as a warning
}

// sink receives the log lines of an hclog logger.
type sink struct {
	log       *slog.Logger
	elections *elections

	mu       sync.Mutex         // guards below
	reported map[string]*report // by message
}

// Accept is called by hclog for each line.
func (s *sink) Accept(name string, level hclog.Level, msg string, args ...any) {
	if s.elections != nil {
		s.elections.read(msg, args)
	}
	at := slog.LevelDebug
	if level >= hclog.Error && s.shouldWarn(msg) {
		at = slog.LevelWarn
	}
	s.log.With("part", name).Log(context.Background(), at, msg, args...) //nolint:sloglint // the message is raft's
}

// shouldWarn reports whether an error is to be logged as a warning, and records that it is.
func (s *sink) shouldWarn(msg string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	r, now := s.reported[msg], time.Now()
	if r == nil {
		r = &report{}
		s.reported[msg] = r
	}
	if now.Sub(r.last) > restartTime {
		r.first = now
	}
	r.last = now
	if now.Sub(r.warned) < warnEvery || isAboutSilence(msg) && now.Sub(r.first) < restartTime {
		return false
	}
	r.warned = now
	return true
}
