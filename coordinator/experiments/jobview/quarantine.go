package jobview

import (
	"encoding/json"
	"fmt"

	"cohort/coordinator/wire"
)

// addQuarantined adds the events that a job's validation has quarantined to the data that its extraction has left out.
func addQuarantined(j *wire.JobView) {
	validation := j.Result.Only("validation").Decode().Validation
	var dataset map[string]json.RawMessage
	if validation == nil || validation.Quarantined == 0 || json.Unmarshal(j.Result["dataset"], &dataset) != nil || dataset == nil {
		return
	}
	var leftOut []wire.LeftOut
	_ = json.Unmarshal(dataset["left_out"], &leftOut) // the field is absent if the extraction has left nothing out
	reason := fmt.Sprintf(`quarantined; see "cohort job report %s"`, j.ID)
	leftOut = append(leftOut, wire.LeftOut{Count: validation.Quarantined, What: "event", Reason: reason})
	dataset["left_out"], _ = json.Marshal(leftOut) // these values are valid JSON
	j.Result["dataset"], _ = json.Marshal(dataset)
}
