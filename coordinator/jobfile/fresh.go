package jobfile

import "slices"

const freshWarning = `fresh: the run discards any stored answers that the source no longer has, also for later runs; ` +
	`to reread the source and keep those answers, use "cohort job retry JOB --from extract"`

// DiscardsStoredAnswers reports whether a run replaces the answers that earlier runs have stored with those that the source
// still has.
func (s Spec) DiscardsStoredAnswers() bool {
	return s.Fresh && s.Source.Kind != "" && s.Source.KeepsExpiredAnswers()
}

func (s Spec) freshWarnings() []string {
	if !s.DiscardsStoredAnswers() {
		return nil
	}
	return []string{freshWarning}
}

// WithoutFreshWarning removes the warning about discarded answers from a file's warnings, for a run that stores nothing.
func WithoutFreshWarning(warnings []string) []string {
	return slices.DeleteFunc(warnings, func(warning string) bool { return warning == freshWarning })
}
