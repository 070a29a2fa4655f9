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

// RaftLog provides the commands that this coordinator has applied.
type RaftLog interface {
	// ReadApplied returns the first applied entry after an index, or false if none follows yet.
	ReadApplied(after uint64) (consensus.Entry, bool, error)
}

// Intervals and batch sizes for recording the Raft log.
const (
	followInterval = 200 * time.Millisecond // minimum pause between polls for new entries
	idleInterval   = 5 * time.Second        // poll interval while the state is unchanged; rejected commands change no state but must be recorded
	retryInterval  = time.Second            // pause after a failure
	followBatch    = 256                    // maximum number of entries per write
	// markInterval is the number of Raft entries after which an AuditPosition line is written if none of them needed a
	// line. It is less than the number of entries that Raft keeps (consensus.Snapshots), so that the first unrecorded
	// entry still exists after a restart.
	markInterval = 2048
)

// Commands is the source of the commands that Run records.
type Commands struct {
	RaftLog
	// Changed returns a channel that is closed once commands have changed the state.
	Changed func() <-chan struct{}
	// Result returns the result of the command with the given index and request ID.
	Result func(index uint64, request string) string
}

// Run records each write in the Raft log exactly once and syncs the trail, until ctx ends. After a failure it resumes
// at the first unrecorded entry. Entries that Raft has deleted by then are recorded as a gap.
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
		changed := c.Changed() // get the channel before reading the log, so that no change is missed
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
	read     uint64 // last Raft index that was read
	recorded uint64 // Log.position at the last rewind; entries up to it are read again only to count their attempts
}

// restart rewinds to the first unrecorded entry.
func (f *follower) restart() {
	f.summing.Lock()
	defer f.summing.Unlock()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.read = f.summed
	f.recorded = f.position
	f.sums = sums{}
}

// recordBatch records the next batch of entries and reports whether more may follow.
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
		more = ok
		if !ok {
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
	f.position = max(f.position, f.read)
	f.summed = summed
	return more, nil
}

// linesOf returns the audit lines to write for a Raft entry. If the pending attempt counts (f.sums) must be written
// before the entry, their lines come first. The entry's own line follows, unless the entry is counted in f.sums, is
// already recorded, or needs no line.
func (f *follower) linesOf(e consensus.Entry) (lines []wire.AuditLine) {
	if f.sums.endBefore(e) {
		lines = f.sums.lines()
		for k := range lines {
			lines[k].Log = max(f.read, f.recorded)
			lines[k].Summed = f.sums.first - 1
		}
		lines[len(lines)-1].Summed = f.read // only the last line advances Summed, so a partial write is redone on restart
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
		line.Log = e.Index
		line.Summed = e.Index
		if f.sums.first > 0 {
			line.Summed = f.sums.first - 1
		}
		lines = append(lines, line)
	}
	return lines
}

// lineOf returns the audit line for e, or false if e needs no line. after is the index of the previous entry.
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
	_ = json.Unmarshal(body, &c) // the state machine has rejected any undecodable body
	students := make([]string, len(c.Attempts))
	for k, a := range c.Attempts {
		students[k] = a.Student
	}
	return len(students), f.hashAll(students)
}
