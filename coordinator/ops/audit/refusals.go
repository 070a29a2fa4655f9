package audit

import (
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/wire"
)

// The trail records maxRefusals refusals per caller and route in each refusalPeriod, and counts the others. Each route has its
// own limit, so that a dashboard that polls a forbidden route cannot hide a request for a student.
const (
	maxRefusals   = 20
	refusalPeriod = time.Hour
)

// refusals counts the refusals of the current periods.
type refusals struct {
	mu     sync.Mutex // never held while the trail is written
	counts map[refusalKey]*refusalCount
}

type refusalKey struct{ caller, pattern string }

type refusalCount struct {
	since time.Time
	count int
}

// add counts a refusal, and returns its number within the period.
func (r *refusals) add(key refusalKey) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.counts[key] == nil {
		r.counts[key] = &refusalCount{since: time.Now()}
	}
	r.counts[key].count++
	return r.counts[key].count
}

// RecordRefusal records that a request gets status 403. It ignores callers without a valid token or certificate, because they can
// claim any number of names.
func (l *Log) RecordRefusal(r *http.Request) {
	id := access.Of(r.Context())
	if !id.Proven {
		return
	}
	number := l.refusals.add(refusalKey{caller: id.Name, pattern: r.Pattern})
	if number > maxRefusals {
		return
	}
	line := l.requestLine(r.Context(), r.Method, routeOf(r), studentsInPath(r), http.StatusForbidden)
	line.On = targetInPath(r)
	if number == maxRefusals {
		line.Text = "further refusals of this caller on this route are only counted, for up to an hour"
	}
	_ = l.appendInTime(line) // the failure is counted, and the request is refused anyway
}

// endRefusalPeriods ends the periods that began at or before a time, and records how many of their refusals have no line.
func (l *Log) endRefusalPeriods(began time.Time) {
	for key, c := range l.refusals.takeUntil(began) {
		if c.count > maxRefusals && l.Append(c.summaryLine(key)) != nil {
			l.refusals.putBack(key, c) // the next call tries again
		}
	}
}

// takeUntil removes and returns the periods that began at or before a time.
func (r *refusals) takeUntil(began time.Time) map[refusalKey]*refusalCount {
	r.mu.Lock()
	defer r.mu.Unlock()
	taken := map[refusalKey]*refusalCount{}
	for key, c := range r.counts {
		if !c.since.After(began) {
			taken[key] = c
			delete(r.counts, key)
		}
	}
	return taken
}

// putBack continues a period that takeUntil has removed. It absorbs the refusals without a line of a period that has begun since.
func (r *refusals) putBack(key refusalKey, c *refusalCount) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if newer := r.counts[key]; newer != nil {
		c.count += max(0, newer.count-maxRefusals)
	}
	r.counts[key] = c
}

func (c *refusalCount) summaryLine(key refusalKey) wire.AuditLine {
	return wire.AuditLine{
		Kind: wire.AuditRequest, Time: time.Now().UnixMilli(), Who: key.caller, What: key.pattern, Result: strconv.Itoa(http.StatusForbidden),
		Text: fmt.Sprintf("further refusals since %s: %d", c.since.UTC().Format(time.RFC3339), c.count-maxRefusals),
	}
}
