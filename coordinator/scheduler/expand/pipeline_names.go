package expand

import (
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// addSkillNames adds the stage that reads a course's file of skill names. The built-in stages wait for it, so the starter
// never serves without names, and an invalid file stops the run before it changes anything.
func (b *builder) addSkillNames(spec jobfile.Spec) {
	if !spec.HasNamesFile() {
		return
	}
	for k := range b.stages {
		if len(b.stages[k].After) == 0 {
			b.stages[k].After = []string{jobfile.SkillNamesStage}
		}
	}
	imported := importStage(spec)
	b.addAfter(wire.Stage{
		Name: jobfile.SkillNamesStage, Kind: stagekind.SkillNames,
		Inputs:   map[string]string{lookup: imported.Inputs[lookup]},
		Settings: imported.Settings,
	})
}
