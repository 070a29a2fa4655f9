package wire

import "fmt"

// DescribeRolloutWait returns the message of CodePostponed while a version is being rolled out.
func DescribeRolloutWait(model string, incoming int) string {
	return fmt.Sprintf("%s@%d is being rolled out; the first run after the rollout tries again", model, incoming)
}

// PostponeReason returns why a job has left its version to a later run, or "" if it has not.
func (j *JobView) PostponeReason() string {
	if result := j.Result.Only("postponed", "why").Summary(); result.Postponed {
		return result.Why
	}
	return ""
}
