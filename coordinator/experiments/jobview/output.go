package jobview

import (
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// OutputOf returns the hash of a named output from the job's last stage of the given kind that has it. It ignores
// folds, trials and erased outputs, and returns "" if there is no such output.
func OutputOf(v *state.View, job, output string, kind stagekind.Kind) (hash string) {
	for _, stage := range v.Stages(nil, job) {
		if made := stage.Outputs[output]; stage.Kind == kind && stage.Of == "" && made != "" && made != wire.ErasedFile {
			hash = made
		}
	}
	return hash
}
