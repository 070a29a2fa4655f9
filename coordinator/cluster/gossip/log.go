package gossip

import (
	"log/slog"
	"strings"
	"sync"
)

// debugWriter logs memberlist's lines at the debug level until it is closed. memberlist's Shutdown does not wait for a
// probe in progress, which would otherwise use the logger after Gossip.Close has returned.
type debugWriter struct {
	mu  sync.Mutex
	log *slog.Logger // nil after close
}

func (w *debugWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.log != nil {
		w.log.Debug("gossip", "line", strings.TrimSpace(string(p)))
	}
	return len(p), nil
}

func (w *debugWriter) close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.log = nil
}
