package audit

import (
	"net/http"
	"strings"
)

// studentsInPath returns the student that a request's path names, if any.
func studentsInPath(r *http.Request) []string {
	if student := r.PathValue("student"); student != "" {
		return []string{student}
	}
	return nil
}

// targetInPath returns the blob, job, table or artifact that a request's path names. A path with a student has no target,
// because an attempt's ID may contain the student's ID.
func targetInPath(r *http.Request) string {
	if studentsInPath(r) != nil {
		return ""
	}
	var parts []string
	for _, wildcard := range []string{"hash", "job", "id", "table", "path"} {
		if part := r.PathValue(wildcard); part != "" {
			parts = append(parts, part)
		}
	}
	return clipText(strings.Join(parts, "/"))
}

// clipText limits the length of a text that the caller has chosen.
func clipText(text string) string {
	const maxBytes = 512
	if len(text) <= maxBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxBytes], "") + "…"
}
