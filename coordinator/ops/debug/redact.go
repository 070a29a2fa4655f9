package debug

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"regexp"
	"strings"
	"syscall"

	"cohort/coordinator/wire"
)

// redacted replaces a value that might contain a secret or a student ID.
const redacted = "[redacted]"

// redactAttr keeps only the log attributes that are known to be safe. It uses an allowlist, because any text can be a
// student ID. Log messages are safe, because the linter requires them to be constants.
func redactAttr(_ []string, a slog.Attr) slog.Attr {
	if kind := a.Value.Kind(); kind != slog.KindString && kind != slog.KindAny {
		return a // a number, a time or a Boolean
	}
	if err, ok := a.Value.Any().(error); ok {
		return slog.String(a.Key, classifyError(err))
	}
	switch a.Key {
	case slog.LevelKey, slog.MessageKey, "coordinator", "worker", "node", "leader", "role", "cluster", "service", "part",
		"model", "version", "job", "hash", "rule", "method", "page":
		return a
	case "stack":
		return slog.String(a.Key, strings.Join(sourceLine.FindAllString(a.Value.String(), -1), ""))
	}
	return slog.String(a.Key, redacted)
}

// sourceLine matches the file and line of a frame in a stack trace, but not the value of the panic.
var sourceLine = regexp.MustCompile(`\n\t\S+\.go:\d+`)

// classifyError describes the cause of an error without its text, which may quote a URL or a row of data.
func classifyError(err error) string {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return redacted + ": " + errno.Error()
	}
	if reply, ok := errors.AsType[*wire.Error](err); ok {
		return fmt.Sprintf("%s: code %v", redacted, reply.Code)
	}
	for _, known := range []error{context.Canceled, context.DeadlineExceeded, os.ErrDeadlineExceeded, io.ErrUnexpectedEOF, io.EOF} {
		if errors.Is(err, known) {
			return redacted + ": " + known.Error()
		}
	}
	return redacted
}
