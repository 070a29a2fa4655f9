package panics

import (
	"bytes"
	"log"
	"log/slog"
)

// ServerLog returns the ErrorLog of an http.Server. A handler's panic is logged as an error, with its stack. The server's
// other messages, such as failed TLS handshakes, are caused by clients and are logged at debug level.
func ServerLog(to *slog.Logger) *log.Logger { return log.New(serverLog{to}, "", 0) }

type serverLog struct{ to *slog.Logger }

func (l serverLog) Write(message []byte) (int, error) {
	text := string(bytes.TrimSpace(message))
	if bytes.HasPrefix(message, []byte("http: panic")) || bytes.HasPrefix(message, []byte("http2: panic")) {
		l.to.Error("an HTTP handler panicked", "stack", text)
	} else {
		l.to.Debug("HTTP server error", "error", text)
	}
	return len(message), nil
}
