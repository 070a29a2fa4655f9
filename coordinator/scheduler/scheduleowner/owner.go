// Package scheduleowner decides who owns a schedule, so that a colleague's edited copy of its file does not replace it by accident.
// It is not access control: every operator may override the refusal.
package scheduleowner

import (
	"context"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// Advice ends a refusal. The Python client replaces its flags with its own arguments.
const Advice = "to try this file once, pass --set schedule=null; to replace the schedule, pass --release"

// runAdvice is like Advice, for a job that leaves the schedule's settings unchanged.
const runAdvice = "to try this file once, pass --set schedule=null; to change the stored answers and production with it, pass --release"

// Edit is a request to store a schedule, or to run its file.
type Edit struct {
	User    string
	Text    string // the job file
	Release bool   // the user may change another user's schedule
}

// Choose returns a schedule's owner after an edit: the user who last changed its settings. It returns a conflict if the edit changes
// another user's schedule without Release. stored is nil for a new schedule, and uploads holds the files that both job files name.
func Choose(ctx context.Context, uploads lake.Blobs, stored *wire.Schedule, edit Edit) (string, error) {
	if stored == nil || stored.Owner == edit.User {
		return edit.User, nil
	}
	changes, err := compareFiles(ctx, uploads, stored.Spec, edit.Text)
	switch {
	case err != nil:
		return "", fmt.Errorf("compare the job file with schedule %s: %w", stored.Name, err)
	case len(changes) == 0:
		return stored.Owner, nil
	case stored.Owner == "" || edit.Release:
		return edit.User, nil
	}
	return "", refuseChanges(stored, changes, Advice)
}

// CheckRun returns a conflict if a job would run as a schedule's file, but is an edit that Choose would refuse. It ignores the keys
// that a single run of that file may override, and the schedule section, which does not affect such a run's data.
func CheckRun(ctx context.Context, uploads lake.Blobs, stored *wire.Schedule, edit Edit) error {
	if stored.Owner == "" || stored.Owner == edit.User || edit.Release {
		return nil
	}
	changes, err := compareFiles(ctx, uploads, stored.Spec, edit.Text, "fresh", "source.accept_gap", "schedule")
	if err != nil {
		return fmt.Errorf("compare the job file with schedule %s: %w", stored.Name, err)
	}
	if len(changes) == 0 {
		return nil
	}
	return refuseChanges(stored, changes, runAdvice)
}

func refuseChanges(stored *wire.Schedule, changes []string, advice string) error {
	const format = "%s last changed schedule %s, and this file differs from it (%s): %s"
	return &wire.Error{Code: wire.CodeConflict, Message: fmt.Sprintf(format, stored.Owner, stored.Name, summarizeChanges(changes), advice)}
}
