package erasure

import (
	"regexp"

	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
)

var maskedIDInText = regexp.MustCompile(`\b[0-9a-f]{32}\b`)

// deletedError replaces an error with an erased student's masked ID. The rest of such an error may describe the student's answer.
const deletedError = "the error was deleted, because it named an erased student"

// maskedErrorPairs returns the arguments of a strings.Replacer that deletes the errors with the masked IDs of erased students.
func (f *finder) maskedErrorPairs(stages []*wire.Stage) (pairs []string) {
	for _, s := range stages {
		for _, task := range f.view.Tasks(nil, s.Job, s.Name) {
			if f.redactMaskedIDs(task.Error) != task.Error {
				pairs = append(pairs, task.Error, deletedError)
			}
		}
	}
	return pairs
}

// redactMaskedIDs replaces the masked IDs of erased students in a text.
func (f *finder) redactMaskedIDs(text string) string {
	return maskedIDInText.ReplaceAllStringFunc(text, func(id string) string {
		for _, d := range f.view.Datasets(nil) {
			if f.forgotten.FindMasked(d.Mask, id) != "" {
				return mask.Redacted
			}
		}
		return id
	})
}
