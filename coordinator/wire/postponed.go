package wire

import (
	"encoding/json"
	"fmt"
)

// DescribeRolloutWait returns the message of CodePostponed while a version is being rolled out.
func DescribeRolloutWait(model string, incoming int) string {
	return fmt.Sprintf("%s@%d is being rolled out; the first run after the rollout tries again", model, incoming)
}

// PostponeReason returns why a job has left its version to a later run, or "" if it has not.
func (j *JobView) PostponeReason() (reason string) {
	if string(j.Result["postponed"]) == "true" {
		_ = json.Unmarshal(j.Result["why"], &reason) // a custom stage's result may have other keys
	}
	return reason
}
