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
	mu     sync.Mutex // lock it before Log.mu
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
	_ = l.Append(line) // Append reports its failure, and the request is refused anyway
}

// endRefusalPeriods ends the periods that began at or before a time, and records how many of their refusals have no line.
func (l *Log) endRefusalPeriods(began time.Time) {
	l.refusals.mu.Lock()
	defer l.refusals.mu.Unlock()
	for key, c := range l.refusals.counts {
		if c.since.After(began) {
			continue
		}
		if c.count > maxRefusals && l.Append(c.summaryLine(key)) != nil {
			return // the next call tries again
		}
		delete(l.refusals.counts, key)
	}
}

func (c *refusalCount) summaryLine(key refusalKey) wire.AuditLine {
	return wire.AuditLine{
		Kind: wire.AuditRequest, Time: time.Now().UnixMilli(), Who: key.caller, What: key.pattern, Result: strconv.Itoa(http.StatusForbidden),
		Text: fmt.Sprintf("further refusals since %s: %d", c.since.UTC().Format(time.RFC3339), c.count-maxRefusals),
	}
}
