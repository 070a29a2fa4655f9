package jobview

import (
	"fmt"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
)

// explainJobWait returns a better reason than the stored reason why no stage of a job works, or "". ready is its first ready stage.
func explainJobWait(v *state.View, w *state.Watch, j *wire.Job, ready *wire.Stage, held state.HeldBack) string {
	for s := range v.Running(j.ID) {
		if v.WithWaitReason(w, s).Status == wire.Running {
			return ""
		}
	}
	explained := extendReason(held, v.WithOccupant(w, v.WithWaitReason(w, ready)))
	if explained == ready && j.Reason != "" { // not a copy, so it has no better reason
		return ""
	}
	return "stage " + ready.Name + " " + explained.Reason
}

// waitReason names the first unfinished stage that s waits for. If all dependencies are done, s is an open fan, which
// waits for its parts.
func waitReason(v *state.View, s *wire.Stage) string {
	for _, dependency := range s.After {
		if before, ok := v.Stage(nil, s.Job, dependency); !ok || before.Status != wire.Done {
			return phrase.WaitsFor + "stage " + dependency
		}
	}
	return phrase.WaitsFor + "its parts"
}

// extendReason returns a stage, or a copy whose reason says who holds it back.
func extendReason(h state.HeldBack, s *wire.Stage) *wire.Stage {
	hold, ok := h[s.Name]
	if !ok || s.Status != wire.Pending { // the stage may have started since the scheduler's decision
		return s
	}
	extended := *s
	extended.Reason += "; " + describeHold(hold, s.Job)
	return &extended
}

func describeHold(hold state.Hold, waitingJob string) string {
	owner := "job " + hold.Job
	if hold.Job == "" || hold.Job == waitingJob {
		owner = "another stage"
	}
	if !hold.IsPatient {
		return "the free resources are reserved for " + owner
	}
	text := owner + " is below its minimum of workers, and keeps its idle workers for up to five minutes"
	if hold.Awaited != "" {
		text += fmt.Sprintf(`: if worker %s will not return, run "cohort node remove %[1]s"`, hold.Awaited)
	}
	return text
}
