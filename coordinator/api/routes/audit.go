package routes

import (
	"net/http"
	"slices"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// recordRefusal records a request in the audit trail if err denies access.
func (a *api) recordRefusal(r *http.Request, err error) {
	if a.Audit != nil && service.APIError(err).Code == wire.CodeDenied {
		a.Audit.RecordRefusal(r)
	}
}

// notePrivateLog makes the audit trail record the read of a job's log if the response has lines that viewers cannot see.
func notePrivateLog(r *http.Request, job string, lines []wire.LogLine) {
	_, fileNames := privacy.SplitLog(lines)
	hasConsoleOutput := slices.ContainsFunc(lines, func(l wire.LogLine) bool { return privacy.IsConsoleOutput(l.Text) })
	if seesStudents(r) && (hasConsoleOutput || len(fileNames) > 0) {
		service.NoteTarget(r.Context(), job)
	}
}
