package service

import (
	"context"
	"sync"
)

type auditNotesKey struct{}

// AuditNotes holds the information that a handler passes to the audit trail. It is stored in the request's context, so
// that services need not import the audit package.
type AuditNotes struct {
	mu        sync.Mutex // guards the fields below
	students  []string
	committed bool
	target    string
}

// WithAuditNotes returns a context in which a handler can call NoteStudents, NoteTarget and NoteCommitted.
func WithAuditNotes(ctx context.Context) (context.Context, *AuditNotes) {
	n := &AuditNotes{}
	return context.WithValue(ctx, auditNotesKey{}, n), n
}

// Read returns the students that the handler has noted, and whether it has called NoteCommitted.
func (n *AuditNotes) Read() (students []string, committed bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.students, n.committed
}

// NoteStudents records the students whose data the response contains. A handler calls it if the route's path has no
// student ID.
func NoteStudents(ctx context.Context, students ...string) {
	if n, ok := ctx.Value(auditNotesKey{}).(*AuditNotes); ok {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.students = append(n.students, students...)
	}
}

// NoteCommitted records that the request committed a Raft command that names the request's sender and students. Every
// coordinator audits that command, so the request needs no separate audit line.
func NoteCommitted(ctx context.Context) {
	if n, ok := ctx.Value(auditNotesKey{}).(*AuditNotes); ok {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.committed = true
	}
}

// Target returns the argument of NoteTarget, or "".
func (n *AuditNotes) Target() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.target
}

// NoteTarget records which file or job the response comes from. A handler calls it if the path may have a name instead of an ID.
func NoteTarget(ctx context.Context, target string) {
	if n, ok := ctx.Value(auditNotesKey{}).(*AuditNotes); ok {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.target = target
	}
}
