package stream

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/nats-io/nats.go/jetstream"

	"cohort/dataplane"
)

// ErasedLine is the text that replaces the lines of a private task.
const ErasedLine = "the task's output up to here was deleted, because a student was erased"

// LogFilter selects the log lines that outlive an erasure. They are never filtered again, so they must not describe any student.
type LogFilter interface {
	// IsPrivate reports whether all lines of a task must be deleted. These lines are not read.
	IsPrivate(task string) bool
	// KeepLines returns the lines to keep of one task that is not private.
	KeepLines(lines []LogEntry) []LogEntry
}

// archiver copies the lines that a filter keeps from the log stream to the archive.
type archiver struct {
	conn    *Conn
	logs    jetstream.Stream
	filter  LogFilter
	through uint64 // sequence number of the last line to copy
}

// copyAll copies the lines that the log stream has now.
func (a *archiver) copyAll(ctx context.Context) error {
	a.through = a.logs.CachedInfo().State.LastSeq
	subjects, err := a.conn.countMessages(ctx, dataplane.StreamLogs, dataplane.LogSubjects())
	if err != nil {
		return err
	}
	return a.copySubjects(ctx, subjects)
}

// copyNewer copies the lines that have arrived since copyAll began.
func (a *archiver) copyNewer(ctx context.Context) error {
	subjects := map[string]uint64{}
	for m, err := range a.conn.messages(ctx, dataplane.StreamLogs, dataplane.LogSubjects(), a.through+1) {
		if err != nil {
			return err
		}
		subjects[m.Subject]++
		a.through = m.Sequence
	}
	return a.copySubjects(ctx, subjects)
}

func (a *archiver) copySubjects(ctx context.Context, subjects map[string]uint64) error {
	byJob := map[string][]string{}
	for subject := range subjects {
		pattern := jobPatternOf(subject)
		byJob[pattern] = append(byJob[pattern], subject)
	}
	for pattern, ofJob := range byJob {
		if err := a.copyJob(ctx, pattern, ofJob); err != nil {
			return err
		}
	}
	return nil
}

// copyJob continues after the job's last page, so that a retry or a new leader copies no line twice.
func (a *archiver) copyJob(ctx context.Context, pattern string, subjects []string) error {
	ends, err := a.conn.listPages(ctx, pattern)
	if err != nil {
		return err
	}
	from := uint64(1)
	if len(ends) > 0 {
		from = slices.Max(ends) + 1
	}
	var lines []LogEntry
	for _, subject := range subjects {
		kept, err := a.readKept(ctx, subject, from)
		if err != nil {
			return err
		}
		lines = append(lines, kept...)
	}
	lines = slices.DeleteFunc(lines, func(line LogEntry) bool { return line.Seq < from || line.Seq > a.through })
	slices.SortFunc(lines, func(x, y LogEntry) int { return cmp.Compare(x.Seq, y.Seq) })
	return a.conn.writePages(ctx, pattern, lines)
}

// readKept returns the lines to keep of one task. A private task's notice takes the place of its last line, so that every reader
// who has missed a line gets the notice.
func (a *archiver) readKept(ctx context.Context, subject string, from uint64) (lines []LogEntry, err error) {
	newest, err := a.logs.GetLastMsgForSubject(ctx, subject)
	if errors.Is(err, jetstream.ErrMsgNotFound) { // the lines have just expired, or their job was deleted
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	last := readEntry(newest)
	if a.filter.IsPrivate(last.Task) {
		last.Text = ErasedLine
		return []LogEntry{last}, nil
	}
	for m, err := range a.conn.messages(ctx, dataplane.StreamLogs, subject, from) {
		if err != nil {
			return nil, err
		}
		lines = append(lines, readEntry(m))
		if m.Sequence >= last.Seq {
			break
		}
	}
	return a.filter.KeepLines(lines), nil
}
