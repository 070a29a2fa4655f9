package audit

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// requestLine describes a request of the caller access.Of(ctx). It takes the route's pattern because the path may contain a
// student ID.
func (l *Log) requestLine(ctx context.Context, method, pattern string, students []string, status int) wire.AuditLine {
	id := access.Of(ctx)
	line := wire.AuditLine{
		Kind: wire.AuditRequest, Time: time.Now().UnixMilli(), Who: id.Name, Role: id.Role, From: id.From,
		What: clipText(method) + " " + pattern, Result: strconv.Itoa(status), Students: l.hashAll(students),
	}
	if len(line.Students) == maxStudents {
		line.Text = fmt.Sprintf("only the first %d students are named", maxStudents)
	}
	return line
}

// appendRequest appends a line. Its error is meant for the client.
func (l *Log) appendRequest(line wire.AuditLine) error {
	err := l.appendInTime(line)
	if err == nil {
		return nil
	}
	// CodeNoLeader makes clients try another coordinator.
	return &wire.Error{Code: wire.CodeNoLeader, Message: fmt.Sprintf(
		"coordinator %s cannot write its audit trail, so it rejects requests for student data: check its disk and its log", l.Node)}
}

// Record wraps a handler that serves student data, and records each request just before its response starts. If
// recording fails, the client receives an error instead of the response. The exception is a handler for which write is
// true: its change is already committed, so the client must get the real response.
func (l *Log) Record(next http.Handler, write bool) http.Handler {
	return recordResponses(next, func(r *http.Request, notes *service.AuditNotes, status int) error {
		err := l.recordRequest(r, notes, status)
		if write {
			return nil
		}
		return err
	})
}

// RecordNoted is like Record for a read, but records only the requests for which the handler calls service.NoteTarget.
func (l *Log) RecordNoted(next http.Handler) http.Handler {
	return recordResponses(next, func(r *http.Request, notes *service.AuditNotes, status int) error {
		if notes.Target() == "" {
			return nil
		}
		return l.recordRequest(r, notes, status)
	})
}

func (l *Log) recordRequest(r *http.Request, notes *service.AuditNotes, status int) error {
	students, committed := notes.Read()
	if committed {
		return nil
	}
	line := l.requestLine(r.Context(), r.Method, routeOf(r), append(studentsInPath(r), students...), status)
	line.On = cmp.Or(notes.Target(), targetInPath(r))
	return l.appendRequest(line)
}

// recordResponses calls record just before each response of next starts; see recorder.
func recordResponses(next http.Handler, record func(*http.Request, *service.AuditNotes, int) error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, notes := service.WithAuditNotes(r.Context())
		r = r.WithContext(ctx)
		rec := &recorder{ResponseWriter: w, record: func(status int) error { return record(r, notes, status) }}
		next.ServeHTTP(rec, r)
		rec.begin() // record the request even if the handler wrote nothing
	})
}
