package audit

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"time"

	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/panics"
	"cohort/dataplane/support/sleep"
)

// RaftLog has the commands that this coordinator has applied.
type RaftLog interface {
	// ReadApplied returns the first applied entry after an index, or false if none follows yet.
	ReadApplied(after uint64) (consensus.Entry, bool, error)
}

// Times and sizes of recording the log.
const (
	followInterval = 200 * time.Millisecond // between looks for new entries
	idleInterval   = 5 * time.Second        // the same, while the state does not change: refused commands don't change it
	retryInterval  = time.Second            // after a failure
	followBatch    = 256                    // entries whose lines are written together
	// markInterval is the number of entries after which the position is written though there was
	// nothing to record. It is below the number of entries that Raft keeps (consensus.Snapshots),
	// so that a restart finds the first entry that is not recorded.
	markInterval = 2048
)

// Commands is what Run records.
type Commands struct {
	RaftLog
	// Changed returns a channel that is closed once commands have changed the state.
	Changed func() <-chan struct{}
	// Result returns the result of the command at an index with a request id.
	Result func(index uint64, request string) string
}

// Run records the writes of Raft's log, each once, and syncs the trail, until ctx ends. After a failure Run goes on
// where it was: what the log no longer has by then is named as a gap.
func (l *Log) Run(ctx context.Context, c Commands) {
	var loops sync.WaitGroup
	loops.Go(func() { panics.Restart(ctx, l.syncRegularly) })
	loops.Go(func() { panics.Restart(ctx, func(ctx context.Context) { l.followCommands(ctx, c) }) })
	loops.Wait()
}

func (l *Log) followCommands(ctx context.Context, c Commands) {
	f := follower{Log: l, Commands: c}
	f.restart()
	for wait := time.Duration(0); sleep.For(ctx, wait); {
		changed := c.Changed() // before the log is read, so that no change is missed
		more, err := f.recordBatch()
		switch {
		case err != nil:
			f.restart()
			wait = retryInterval
		case more:
			wait = 0
		default:
			wait = followInterval
			select {
			case <-changed:
			case <-time.After(idleInterval):
			case <-ctx.Done():
			}
		}
	}
}

type follower struct {
	*Log
	Commands
	read     uint64 // up to where the log is read
	recorded uint64 // up to where all but attempts were recorded when reading began
}

// restart goes back to the first entry that is not recorded.
func (f *follower) restart() {
	f.summing.Lock()
	defer f.summing.Unlock()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.read, f.recorded, f.sums = f.summed, f.position, sums{}
}

// recordBatch records the entries that follow. It returns whether there may be more.
func (f *follower) recordBatch() (more bool, err error) {
	f.summing.Lock()
	defer f.summing.Unlock()
	f.mu.Lock()
	marked := f.marked
	f.mu.Unlock()
	var lines []wire.AuditLine
	for range followBatch {
		e, ok, err := f.ReadApplied(f.read)
		if err != nil {
			f.reportFailure(err)
			return false, err
		}
		if more = ok; !ok {
			break
		}
		lines = append(lines, f.linesOf(e)...)
		f.read = e.Index
	}
	if len(lines) > 0 {
		marked = lines[len(lines)-1].Log
	}
	summed := f.read
	if f.sums.first > 0 {
		summed = f.sums.first - 1
	}
	if f.read >= marked+markInterval {
		lines = append(lines, wire.AuditLine{Kind: wire.AuditPosition, Log: f.read, Summed: summed, Time: time.Now().UnixMilli()})
	}
	if len(lines) > 0 {
		if err := f.Append(lines...); err != nil {
			return false, err
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.position, f.summed = max(f.position, f.read), summed
	return more, nil
}

// linesOf returns the lines that are to be written now that an entry is read: those of the sums that end before it, and
// its own unless it is among the sums.
func (f *follower) linesOf(e consensus.Entry) (lines []wire.AuditLine) {
	if f.sums.endBefore(e) {
		lines = f.sums.lines()
		for k := range lines {
			lines[k].Log, lines[k].Summed = max(f.read, f.recorded), f.sums.first-1
		}
		lines[len(lines)-1].Summed = f.read // if not all are written, a restart writes them again
		f.sums = sums{}
	}
	if c, ok := attemptsWithSenders(e); ok {
		f.sums.add(e, c, f.Hash)
		return lines
	}
	if e.Index <= f.recorded {
		return lines
	}
	if line, ok := f.lineOf(e, f.read); ok {
		line.Log, line.Summed = e.Index, e.Index
		if f.sums.first > 0 {
			line.Summed = f.sums.first - 1
		}
		lines = append(lines, line)
	}
	return lines
}

// lineOf returns the line of an entry that follows index after; false: it has none.
func (f *follower) lineOf(e consensus.Entry, after uint64) (wire.AuditLine, bool) {
	switch {
	case e.Missing:
		return wire.AuditLine{Kind: wire.AuditGap, Time: time.Now().UnixMilli(), Text: fmt.Sprintf(
			"Raft log entries %d to %d are not recorded here: this coordinator received their result as a snapshot", after+1, e.Index)}, true
	case e.Command != nil:
		return f.lineOfCommand(e.Index, e.Command)
	case len(e.Members) > 0:
		return wire.AuditLine{Kind: wire.AuditMembers, Time: time.Now().UnixMilli(), On: describeMembers(e.Members)}, true
	}
	return wire.AuditLine{}, false
}

func describeMembers(all []consensus.Member) string {
	var parts []string
	for _, m := range all {
		if m.Voter {
			parts = append(parts, m.ID)
		} else {
			parts = append(parts, m.ID+" (no vote)")
		}
	}
	return strings.Join(parts, ", ")
}

func (f *follower) lineOfCommand(index uint64, c *wire.Envelope) (wire.AuditLine, bool) {
	changes := c.Number.Changes()
	if changes == "" {
		return wire.AuditLine{}, false
	}
	line := wire.AuditLine{
		Kind: wire.AuditWrite, Time: c.Time, Who: c.Actor, From: c.From, What: c.Number.Name(),
		On: objectOf(changes, c.Body), Result: f.Result(index, c.Request),
	}
	if c.Number == wire.CmdAppendAttempts {
		line.Count, line.Students = f.studentsOf(c.Body)
	}
	return line, true
}

// studentsOf returns the number of attempts in a command, and the hashes of their students.
func (f *follower) studentsOf(body []byte) (count int, hashes []string) {
	var c wire.AppendAttempts
	_ = json.Unmarshal(body, &c) // the state has refused what can't be decoded
	students := make([]string, len(c.Attempts))
	for k, a := range c.Attempts {
		students[k] = a.Student
	}
	return len(students), f.hashAll(students)
}
