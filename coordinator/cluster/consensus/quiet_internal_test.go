package consensus

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// quietLeader returns the state of a leader in term 2 with seven committed entries, which member b has acknowledged.
func quietLeader(stopped <-chan struct{}) (q *quiet, told raft.AppendEntriesRequest) {
	q = newQuiet()
	q.stopped = stopped
	q.noteEntry(&raft.Log{Index: 7, Term: 2})
	told = raft.AppendEntriesRequest{Term: 2, PrevLogEntry: 7, PrevLogTerm: 2, LeaderCommitIndex: 7}
	q.note("b", &told, &raft.AppendEntriesResponse{Term: 2, LastLog: 7, Success: true}, nil)
	return q, told
}

// The leader delays only requests that the member has already acknowledged.
func TestQuiet_DelaysOnlyRedundantAppendEntries(t *testing.T) {
	success := raft.AppendEntriesResponse{Term: 2, Success: true}
	beat := raft.AppendEntriesRequest{Term: 2}
	for name, c := range map[string]struct {
		since func(q *quiet)
		next  func(r *raft.AppendEntriesRequest)
		held  bool
	}{
		"the same":            {held: true},
		"a heartbeat":         {next: func(r *raft.AppendEntriesRequest) { *r = beat }},
		"more is committed":   {next: func(r *raft.AppendEntriesRequest) { r.LeaderCommitIndex++ }},
		"less was committed":  {next: func(r *raft.AppendEntriesRequest) { r.LeaderCommitIndex-- }},
		"another term":        {next: func(r *raft.AppendEntriesRequest) { r.Term++ }},
		"an entry":            {next: func(r *raft.AppendEntriesRequest) { r.Entries = []*raft.Log{{}} }},
		"before an entry":     {since: func(q *quiet) { q.noteEntry(&raft.Log{Index: 8, Term: 2}) }},
		"after a heartbeat":   {held: true, since: func(q *quiet) { q.note("b", &beat, &success, nil) }},
		"after a missed one":  {since: func(q *quiet) { q.note("b", &beat, &raft.AppendEntriesResponse{}, errors.New("broken pipe")) }},
		"after a refusal":     {since: func(q *quiet) { q.note("b", &beat, &raft.AppendEntriesResponse{Term: 3}, nil) }},
		"before Raft started": {since: func(q *quiet) { q.stopped = nil }},
	} {
		q, r := quietLeader(make(chan struct{}))
		if c.since != nil {
			c.since(q)
		}
		if c.next != nil {
			c.next(&r)
		}
		if wait, _, err := q.check("b", &r); err != nil || (wait > 0) != c.held {
			t.Errorf("%s: held back for %v, %v", name, wait, err)
		}
		if wait, _, _ := q.check("c", &r); wait > 0 {
			t.Errorf("%s: held back from a member that was never told", name)
		}
	}
}

// The test checks which events release a delayed request, and when.
func TestQuiet_ReleasesDelayedRequestOnChange(t *testing.T) {
	for name, c := range map[string]struct {
		event func(q *quiet, stop func())
		wait  time.Duration
		want  error
	}{
		"nothing":             {wait: maxRedundantDelay},
		"an entry":            {event: func(q *quiet, _ func()) { q.noteEntry(&raft.Log{Index: 8, Term: 2}) }},
		"a silent member":     {event: func(q *quiet, _ func()) { q.note("b", &raft.AppendEntriesRequest{}, nil, errors.New("broken pipe")) }},
		"one of other member": {wait: maxRedundantDelay, event: func(q *quiet, _ func()) { q.note("c", &raft.AppendEntriesRequest{}, nil, errors.New("broken pipe")) }},
		"another leader":      {want: errLeaderReplaced, event: func(q *quiet, _ func()) { q.noteEntry(&raft.Log{Index: 8, Term: 3}) }},
		"the end":             {event: func(_ *quiet, stop func()) { stop() }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				stopped := make(chan struct{})
				q, r := quietLeader(stopped)
				began, done := time.Now(), make(chan error, 1)
				go func() { done <- q.hold("b", &r) }()
				synctest.Wait()
				if c.event != nil {
					c.event(q, func() { close(stopped) })
				}
				if err := <-done; !errors.Is(err, c.want) || time.Since(began) != c.wait {
					t.Errorf("after %v: %v", time.Since(began), err)
				}
			})
		})
	}
}
