package worker

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// maxLines is the maximum number of log lines buffered for a task's next report.
const maxLines = 500

// reports collects progress and log lines of tasks, and sends them to the coordinator in the
// background, so that no task waits for the coordinator.
type reports struct {
	api interface {
		Progress(ctx context.Context, p wire.Progress) error
	}
	sending chan struct{} // semaphore held while sending, so that reports arrive in order
	wake    chan struct{} // receives a value when there is something to send

	mu     sync.Mutex // guards the fields below
	byTask map[wire.TokenOf]*report
}

// report holds a task's progress and log lines that have not been sent to the coordinator yet.
type report struct {
	progress wire.Progress // latest progress, without its log lines
	links    wire.Links    // latest check of the task's links; nil if there is none
	lines    []string      // log lines for the next report
	dropped  int           // number of lines left out because there were too many
	changed  bool          // there is something to send
}

func newReports(api Coordinator) *reports {
	return &reports{api: api, sending: make(chan struct{}, 1), wake: make(chan struct{}, 1), byTask: map[wire.TokenOf]*report{}}
}

// entryFor returns a task's report, creating it if necessary, and marks it as changed. The caller holds mu.
func (r *reports) entryFor(token wire.TokenOf) *report {
	e := r.byTask[token]
	if e == nil {
		e = &report{}
		r.byTask[token] = e
	}
	r.mark(e)
	return e
}

// mark marks a report as changed, and wakes the sending goroutine. The caller holds mu.
func (r *reports) mark(e *report) {
	e.changed = true
	select {
	case r.wake <- struct{}{}:
	default: // a wake-up is already pending
	}
}

// setProgress stores a task's latest progress, and queues the log lines in p.
func (r *reports) setProgress(token wire.TokenOf, p wire.Progress) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.entryFor(token)
	e.add(p.Lines...)
	p.Lines = nil
	p.Task = token.Task
	p.Token = token.Token
	e.progress = p
}

// setLinks stores a task's latest check of its links.
func (r *reports) setLinks(token wire.TokenOf, links wire.Links) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.entryFor(token).links = links
}

// addLine adds a log line to a task's report.
func (r *reports) addLine(token wire.TokenOf, text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.entryFor(token).add(text)
}

// add adds lines, and drops the oldest ones beyond maxLines.
func (e *report) add(lines ...string) {
	e.lines = append(e.lines, lines...)
	if over := len(e.lines) - maxLines; over > 0 {
		e.lines = append([]string(nil), e.lines[over:]...)
		e.dropped += over
	}
}

// forget drops a task's report.
func (r *reports) forget(token wire.TokenOf) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.byTask, token)
}

// run sends changed reports until ctx ends. After a change, it waits for the interval reportEvery, to batch updates.
func (r *reports) run(ctx context.Context) {
	for {
		select {
		case <-r.wake:
		case <-ctx.Done():
			return
		}
		if !sleep.For(ctx, reportEvery) {
			return
		}
		r.mu.Lock()
		var changed []wire.TokenOf
		for token, e := range r.byTask {
			if e.changed {
				changed = append(changed, token)
			}
		}
		r.mu.Unlock()
		for _, token := range changed {
			r.flush(ctx, token)
		}
	}
}

// flush sends a task's report if there is anything new. If the coordinator can't be reached, the
// lines are sent with the next report.
func (r *reports) flush(ctx context.Context, token wire.TokenOf) {
	select {
	case r.sending <- struct{}{}:
	case <-ctx.Done():
		return
	}
	defer func() { <-r.sending }()
	p, dropped, ok := r.take(token)
	if !ok {
		return
	}
	lines := p.Lines
	if dropped > 0 {
		p.Lines = append([]string{fmt.Sprintf("(%d lines left out)", dropped)}, lines...)
	}
	call, cancel := context.WithTimeout(ctx, reportWait)
	defer cancel()
	if err := r.api.Progress(call, p); err == nil || isFinal(err) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if e := r.byTask[token]; e != nil {
		newer := e.lines
		r.mark(e)
		e.lines = lines
		e.dropped += dropped
		e.add(newer...)
	}
}

// take returns a task's pending report and the number of dropped lines, and clears the queued lines. It returns false
// if there is nothing new.
func (r *reports) take(token wire.TokenOf) (p wire.Progress, dropped int, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.byTask[token]
	if e == nil || !e.changed {
		return p, 0, false
	}
	p = e.progress
	dropped = e.dropped
	p.Task = token.Task
	p.Token = token.Token
	p.Links = e.links
	p.Lines = e.lines
	e.lines = nil
	e.dropped = 0
	e.changed = false
	return p, dropped, true
}

// handler returns a log handler that logs to next, and also copies records of level Info or higher into the task's
// report.
func (r *reports) handler(token wire.TokenOf, next slog.Handler) slog.Handler {
	return &taskLog{reports: r, token: token, next: next}
}

// taskLog is the slog.Handler that reports.handler returns.
type taskLog struct {
	reports *reports
	token   wire.TokenOf
	next    slog.Handler
	attrs   string // formatted attributes from WithAttrs
}

func (l *taskLog) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelInfo || l.next.Enabled(ctx, level)
}

// Handle implements slog.Handler.
func (l *taskLog) Handle(ctx context.Context, r slog.Record) error {
	if r.Level < slog.LevelInfo { // debug records go only to the node's own log
		return l.next.Handle(ctx, r)
	}
	var b strings.Builder
	b.WriteString(r.Time.UTC().Format(time.RFC3339))
	if r.Level != slog.LevelInfo {
		b.WriteString(" " + r.Level.String())
	}
	b.WriteString(" " + r.Message + l.attrs)
	r.Attrs(func(a slog.Attr) bool {
		b.WriteString(formatAttr(a))
		return true
	})
	l.reports.addLine(l.token, b.String())
	if l.next.Enabled(ctx, r.Level) {
		return l.next.Handle(ctx, r)
	}
	return nil
}

// formatAttr returns " KEY=VALUE", with the value in quotes if it needs them.
func formatAttr(a slog.Attr) string {
	v := a.Value.String()
	if strings.ContainsAny(v, " \n\t\"") {
		return fmt.Sprintf(" %s=%q", a.Key, v)
	}
	return " " + a.Key + "=" + v
}

func (l *taskLog) WithAttrs(attrs []slog.Attr) slog.Handler {
	c := *l
	for _, a := range attrs {
		c.attrs += formatAttr(a)
	}
	c.next = l.next.WithAttrs(attrs)
	return &c
}

func (l *taskLog) WithGroup(name string) slog.Handler {
	c := *l
	c.next = l.next.WithGroup(name)
	return &c
}
