package phrase

import "strings"

// The reasons of jobs, stages and tasks.
const (
	StageFailed Template = "stage %s failed: %s"         // the stage and its error
	StageReason Template = "stage %s %s"                 // the stage and its own reason
	LostWorker  Template = "lost its worker"             // the cause follows
	FailedGates Template = "does not pass its gates: %s" // follows the name of a version
)

// Waits begins the reason of a pending stage, unless the stage is pending after a failure.
const (
	Waits    = "waits"
	WaitsFor = Waits + " for "
)

// IsWaiting reports whether a reason says why a stage has not started.
func IsWaiting(reason string) bool { return strings.HasPrefix(reason, Waits) }

// StageErrorPattern returns a regular expression for the text that precedes a stage's error in a job's reason or an alert.
// The argument is a regular expression for the stage's name.
func StageErrorPattern(stage string) string {
	stage += `(?: of job [\w.-]+)?`
	earlierOrLost := StageReason.Pattern(stage, `(?:failed|`+LostWorker.Pattern()+`)[^:"]*: `)
	return `(?:` + StageFailed.Pattern(stage, "") + `|` + earlierOrLost + `)`
}

// The messages of a training run's progress reports, from which clients count the finished epochs.
const (
	Validating    = "validating"
	SavingWeights = "saving the weights"
)

// The beginnings of the alerts from which the web UI chooses a link.
const (
	JobFailed Template = "job %s failed"
	WrongKey  Template = "item %s of model %s probably has a wrong answer key"
	WrongKeys Template = "%d items of model %s probably have a wrong answer key"
)

// Capability precedes a GPU's compute capability in a finding of "cohort doctor".
const Capability = "compute capability "
