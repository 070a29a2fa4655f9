package extract

import (
	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/wire"
)

// redactedError is an error whose text does not contain the ids of erased students.
type redactedError struct {
	text  string
	cause error
}

func (e *redactedError) Error() string { return e.text }
func (e *redactedError) Unwrap() error { return e.cause }

// redact removes the IDs of erased students from a task's result and error. Such IDs can appear there because the
// source may still have files that are named after students.
func (in input) redact(r *wire.TaskResult, err *error) {
	r.Result = privacy.RedactResult(in.redactor, r.Result)
	if *err == nil {
		return
	}
	if text := in.redactor.Text((*err).Error()); text != (*err).Error() {
		*err = &redactedError{text, *err}
	}
}
