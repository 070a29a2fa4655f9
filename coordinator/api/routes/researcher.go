package routes

import (
	"fmt"
	"net/http"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/wire"
)

// This file limits the existing jobs that a researcher may change. Package expand limits the jobs that a researcher submits.

// isResearcher reports whether the caller's highest role is researcher.
func isResearcher(r *http.Request) bool { return access.Of(r.Context()).Role == wire.AccessResearcher }

// checkOwnJob refuses a researcher's change to any job but an own register-only job. A former operator also owns jobs that release.
func checkOwnJob(r *http.Request, j *wire.Job) error {
	name := access.Of(r.Context()).Name
	if !isResearcher(r) || (j.Owner == name && j.RegisterOnly) {
		return nil
	}
	const format = "%s is not allowed to change job %s: a researcher may change only own register-only jobs; ask an operator"
	return &wire.Error{Code: wire.CodeDenied, Message: fmt.Sprintf(format, name, j.ID)}
}

// checkRetry is like checkOwnJob. It also checks the job's name again, which production may have taken since the submission.
func checkRetry(r *http.Request, v *state.View, j *wire.Job) error {
	if err := checkOwnJob(r, j); err != nil || !isResearcher(r) {
		return err
	}
	return expand.CheckResearchersName(v, j.Name)
}
