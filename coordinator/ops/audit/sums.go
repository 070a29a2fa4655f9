package audit

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/wire"
)

// Students send many attempts, so those of a while are written together: one line for each sender, which counts the
// attempts of each student. Where the sums end follows from Raft's log alone. So all coordinators write the same ones,
// and a restart finds again what was not written yet.

// sumInterval is the greatest number of log entries whose attempts are summed. Together with markInterval it is less
// than the number of entries that Raft keeps, so that a restart finds them.
const sumInterval = 4096

// sums counts attempts that are yet to be written.
type sums struct {
	first   uint64 // index of the first command with attempts; 0: there is none
	hour    int64  // of that command, since 1970
	senders map[wire.Sender]*senderSum
}

// senderSum counts the attempts of one sender.
type senderSum struct {
	since, last int64          // of the first and the last command, Unix milliseconds
	counts      map[string]int // by the hash of the student
}

// attemptsWithSenders returns the attempts of an entry if it says who sent them.
func attemptsWithSenders(e consensus.Entry) (c wire.AppendAttempts, ok bool) {
	if e.Command == nil || e.Command.Number != wire.CmdAppendAttempts {
		return c, false
	}
	_ = json.Unmarshal(e.Command.Body, &c) // the state has refused what can't be decoded
	return c, len(c.Senders) > 0 && len(c.Senders) == len(c.Requests)
}

// endBefore reports whether the sums are to be written before an entry is recorded: another hour or another part of the
// log begins, or students are forgotten, after which the entries before are deleted.
func (s *sums) endBefore(e consensus.Entry) bool {
	if s.first == 0 {
		return false
	}
	if e.Missing || e.Index/sumInterval != s.first/sumInterval {
		return true
	}
	return e.Command != nil && (hourOf(e.Command.Time) != s.hour ||
		slices.Contains([]wire.Number{wire.CmdForgetStudents, wire.CmdErase, wire.CmdPutErasures}, e.Command.Number))
}

func hourOf(ms int64) int64 { return ms / time.Hour.Milliseconds() }

// add counts the attempts of an entry. hash returns the hash of a student.
func (s *sums) add(e consensus.Entry, c wire.AppendAttempts, hash func(student string) string) {
	if s.first == 0 {
		*s = sums{e.Index, hourOf(e.Command.Time), map[wire.Sender]*senderSum{}}
	}
	rest := c.Attempts
	for k, n := range c.Requests {
		n = max(0, min(n, len(rest)))
		sum := s.senders[c.Senders[k]]
		if sum == nil {
			sum = &senderSum{since: e.Command.Time, counts: map[string]int{}}
			s.senders[c.Senders[k]] = sum
		}
		sum.last = e.Command.Time
		for _, a := range rest[:n] {
			sum.counts[hash(a.Student)]++
		}
		rest = rest[n:]
	}
}

// lines returns the sums as lines, in an order that follows from them.
func (s *sums) lines() (all []wire.AuditLine) {
	senders := slices.SortedFunc(maps.Keys(s.senders), func(a, b wire.Sender) int {
		return cmp.Or(cmp.Compare(a.Who, b.Who), cmp.Compare(a.From, b.From), cmp.Compare(a.Role, b.Role))
	})
	for _, sender := range senders {
		sum := s.senders[sender]
		for students := range slices.Chunk(slices.Sorted(maps.Keys(sum.counts)), maxStudents) {
			line := wire.AuditLine{
				Kind: wire.AuditWrite, Time: sum.last, Since: sum.since, Who: sender.Who, Role: sender.Role, From: sender.From,
				What: wire.CmdAppendAttempts.Name(), On: wire.CmdAppendAttempts.Changes(),
			}
			for _, hash := range students {
				line.Count += sum.counts[hash]
				line.Counts = append(line.Counts, sum.counts[hash])
			}
			if students[0] != "" { // else there is no key of the hashes yet
				line.Students = students
			}
			all = append(all, line)
		}
	}
	return all
}
