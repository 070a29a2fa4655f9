// Package privacy redacts student IDs from job output, where they can appear in file names and in errors about those
// files. It hides such file names, errors and the values of filters from users with the viewer role, and removes the IDs of
// erased students. See coordinator/ops/erasure/DESIGN.md.
package privacy

import (
	"bytes"
	"regexp"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
)

// HiddenError replaces an error that may name a student.
const HiddenError = "the details may identify students, so only operators can see them, in the job's status"

// ReadsRawData reports whether errors from stages of kind k may quote a source's file names, keys or header cells.
func ReadsRawData(k stagekind.Kind) bool {
	return k == stagekind.Import || k == stagekind.Extract || k == stagekind.Compare
}

// errorIntro returns the pattern of a prefix such as "stage import failed: " in a failure reason or an alert. The error that follows
// the prefix may quote raw data. "data" is the name of the stage that compares a reproduced dataset with the original.
func errorIntro() string { return "(" + phrase.StageErrorPattern(`(?:import|extract|data)`) + ")" }

var (
	errorInText = regexp.MustCompile(`(?s)` + errorIntro() + `(.*)`)
	errorInJSON = regexp.MustCompile(errorIntro() + `((?:[^"\\]|\\.)*)`)
)

// HideError replaces an error that may name a student with HiddenError. The text is a job's failure reason or an alert.
// It also applies CutConsoleOutput.
func HideError(text string) string {
	return string(hideErrors(errorInText, []byte(CutConsoleOutput(text))))
}

// HideErrorsInJSON applies HideError to every string of a JSON document.
func HideErrorsInJSON(document []byte) []byte {
	return hideErrors(errorInJSON, cutConsoleOutputInJSON(document))
}

func hideErrors(pattern *regexp.Regexp, text []byte) []byte {
	return pattern.ReplaceAllFunc(text, func(match []byte) []byte {
		parts := pattern.FindSubmatch(match)
		if bytes.HasPrefix(parts[2], []byte(HiddenError)) {
			return match // already hidden; keep the advice that follows it in an alert
		}
		return []byte(string(parts[1]) + HiddenError)
	})
}

// HideStageError is like HideError, but for the failure reason of a stage or of one of its tasks. The stage must be of
// a kind that reads raw data; see ReadsRawData.
func HideStageError(status wire.Status, reason string) string {
	if status == wire.Failed {
		return HiddenError
	}
	intro := phrase.StageReason.Format(stagekind.Import, "")
	return strings.TrimPrefix(HideError(intro+reason), intro)
}
