package cli

import (
	"encoding/json"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// printFeatureSummary prints the result of a job of kind features.
func (p *program) printFeatureSummary(j wire.JobView) {
	var set struct {
		ID                      string
		Students, Skills, Items int
		Cut                     int64
	}
	if j.Kind != jobfile.KindFeatures || json.Unmarshal(j.Result["features"], &set) != nil {
		return
	}
	if set.ID == wire.ErasedFile {
		p.printf("\nfeatures deleted, because a student was erased: run the job again\n")
		return
	}
	p.printf("\nfeatures of %s, %s and %s, %s\n",
		plural(set.Students, "student"), plural(set.Skills, "skill"), plural(set.Items, "item"), formatCutoff(set.Cut))
	p.printf("         cohort feature export %.12s --table users --to users.parquet\n", set.ID)
}
