package jobview

import (
	"encoding/json"

	"cohort/coordinator/wire"
)

// missingHistories is the warning for a run whose answers the coordinators cannot match with students.
const missingHistories = "the coordinators lack this job's mask key, so the model cannot read the students' histories in its data: " +
	"set mask.key in the coordinators' configuration files"

// addResultWarning adds a warning to those in a job's result.
func addResultWarning(j *wire.JobView, warning string) {
	var all []string
	_ = json.Unmarshal(j.Result["warnings"], &all) // the field is absent if there are none
	all = append(all, warning)
	if j.Result == nil {
		j.Result = map[string]json.RawMessage{}
	}
	j.Result["warnings"], _ = json.Marshal(all) // strings are always valid
}
