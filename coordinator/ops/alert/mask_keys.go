package alert

import (
	"fmt"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
)

// findMissingMaskKeys adds each coordinator that cannot read the current dataset of a deployed model. Followers count too,
// because any of them may become the leader.
func findMissingMaskKeys(in Input, add func(string, problem)) {
	for _, d := range in.View.Deployments(nil) {
		for id, c := range in.Facts.Checkups {
			if len(d.Routes) == 0 || c.Mask == nil || !in.View.LacksMaskKey(d.Model, knownMasksOf(c)) {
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

// knownMasksOf returns the fingerprints of the mask keys that a coordinator does not lack. c.Mask must not be nil.
//
// An older release reports no list. It reads histories only with its configured key, so it lacks the public key if it has
// another key. Without a key it reads no histories, which is a problem only if a job sets a key.
func knownMasksOf(c wire.Checkup) []string {
	switch {
	case len(c.KnownMasks) > 0:
		return c.KnownMasks
	case *c.Mask != "":
		return []string{*c.Mask}
	}
	return mask.KnownFingerprints(nil)
}
