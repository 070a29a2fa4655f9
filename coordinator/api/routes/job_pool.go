package routes

import (
	"slices"
	"strings"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
)

// poolOf returns the pool in which the jobs of a file run on this cluster.
func (a *api) poolOf(spec jobfile.Spec) string {
	if a.IgnoresPools {
		return ""
	}
	return spec.Pool
}

// submissionWarning returns the value of wire.SubmitReply.Warning for a job file.
func (a *api) submissionWarning(s expand.Submission, ofFile ...string) string {
	warnings := slices.Concat(ofFile, []string{a.State.Read().PoolWarning(a.poolOf(s.Spec)), s.MaskWarning()})
	return strings.Join(slices.DeleteFunc(warnings, func(warning string) bool { return warning == "" }), "; ")
}
