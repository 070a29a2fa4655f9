package alert

import (
	"fmt"

	"cohort/coordinator/jobfile"
)

// findMissingMaskKeys adds each coordinator that cannot read the current dataset of a deployed model. Followers count too,
// because any of them may become the leader.
func findMissingMaskKeys(in Input, add func(string, problem)) {
	for _, d := range in.View.Deployments(nil) {
		for id, c := range in.Facts.Checkups {
			if len(d.Routes) == 0 || len(c.KnownMasks) == 0 || !in.View.LacksMaskKey(d.Model, c.KnownMasks) {
				continue
			}
			add(jobfile.WhenMaskKey, problem{
				key: d.Model + "/" + id, labels: map[string]string{"model": d.Model, "coordinator": id},
				text: fmt.Sprintf("coordinator %s lacks the mask key of model %s, so students' exported answers are missing or outdated while it leads", id, d.Model),
				todo: `Use the same mask.key in all job files and coordinator configurations, then run or restart what you changed. ` +
					`See "cohort docs operations"`,
			})
		}
	}
}
