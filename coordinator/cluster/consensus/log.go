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

// adaptLogger returns an hclog logger for Raft that writes to log. Raft's errors are logged as warnings, but errors
// about an unresponsive member only if they persist. Everything else is logged at debug level, because it means little
// to an operator. If e is not nil, it also receives each line.
func adaptLogger(log *slog.Logger, e *elections) hclog.Logger {
	root := hclog.NewInterceptLogger(&hclog.LoggerOptions{Output: io.Discard, Level: hclog.Debug})
	root.RegisterSink(&sink{log: log, elections: e, reported: map[string]*report{}})
	return root
}

// warnEvery is the minimum interval between warnings with the same Raft message. Raft repeats a message several times a
// second while a member is unreachable. The repetitions are logged at debug level.
const warnEvery = time.Minute

// restartTime is how long errors about an unresponsive member must persist before they become warnings, because the
// member may just be restarting. A gap of the same length without errors restarts the period.
const restartTime = 10 * time.Second

// isAboutUnresponsiveMember reports whether a Raft message is about an unresponsive member.
func isAboutUnresponsiveMember(msg string) bool {
	return strings.HasPrefix(msg, "failed to heartbeat") || strings.HasPrefix(msg, "failed to appendEntries") || strings.HasPrefix(msg, "failed to make request")
}

// report records when Raft logged an error message.
type report struct {
	first, last time.Time // first and last occurrence in the current unbroken series
	warned      time.Time // when it was last logged as a warning
}

// sink receives the log lines of an hclog logger.
type sink struct {
	log       *slog.Logger
	elections *elections

	mu       sync.Mutex         // guards the fields below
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
	s.log.With("part", name).Log(context.Background(), at, msg, args...) //nolint:sloglint // the message comes from Raft
}

// shouldWarn records an occurrence of an error message and reports whether to log it as a warning.
func (s *sink) shouldWarn(msg string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.reported[msg]
	now := time.Now()
	if r == nil {
		r = &report{}
		s.reported[msg] = r
	}
	if now.Sub(r.last) > restartTime {
		r.first = now
	}
	r.last = now
	if now.Sub(r.warned) < warnEvery || (isAboutUnresponsiveMember(msg) && now.Sub(r.first) < restartTime) {
		return false
	}
	r.warned = now
	return true
}
