package expand

import (
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// addStarter extends the stages of a pipeline for register.starter. The run first puts the starter into production, and
// skips the training if there is too little data. The stages up to the size check are skippable, and the stages that
// use their data wait for that check. A backfill gets only the size check, because it must not change production.
func (b *builder) addStarter(spec jobfile.Spec, run Run, split wire.Split) {
	if !spec.Register.Starter {
		return
	}
	for k := range b.stages {
		s := &b.stages[k]
		s.Skippable = slices.Contains([]string{"extract", "validate", "shard"}, s.Name)
		if !s.Skippable {
			waitForSizeCheck(s)
		}
		if s.Name == "extract" && !run.Backfill {
			s.After = []string{spec.PromoteStarterStage()}
		}
	}
	b.addAfter(sizeCheckStage(b, spec, split), "shard")
	if run.Backfill {
		return
	}

	b.addAfter(starterStage(b, spec))
	b.addAfter(promoteStarterStage(b, spec), jobfile.StarterStage)
	if spec.Deploys() {
		b.lastStage().Resources = wire.Resources{} // the stage only waits for replicas
	}
}

// waitForSizeCheck makes a stage that needs the validated data wait for the check that there is enough of it.
func waitForSizeCheck(s *wire.Stage) {
	for k, name := range s.After {
		if name == "validate" || name == "shard" {
			s.After[k] = jobfile.SizeCheckStage
		}
	}
}

// starterStage returns the stage that registers the starter version.
func starterStage(b *builder, spec jobfile.Spec) wire.Stage {
	return wire.Stage{
		Name: jobfile.StarterStage, Kind: stagekind.Starter,
		Settings: b.settings(wire.RegisterSettings{
			TrainSettings:  wire.TrainSettings{Window: spec.Data.Window, Model: jobfile.ModelSpec{Kind: jobfile.Starter}},
			CourseSettings: courseSettings(spec),
			Name:           spec.Register.Model,
			MultiSkill:     spec.Data.MultiSkill,
		}),
	}
}

// promoteStarterStage returns the stage that puts the starter version into production, or deploys it.
func promoteStarterStage(b *builder, spec jobfile.Spec) wire.Stage {
	set := wire.PromoteSettings{Name: spec.Register.Model, Starter: true}
	if spec.Deploys() {
		set.Deploy = &spec.Deploy
	}
	return wire.Stage{
		Name: spec.PromoteStarterStage(), Kind: stagekind.Promote,
		Inputs:   map[string]string{manifest: jobfile.StarterStage + "/" + manifest},
		Settings: b.settings(set),
	}
}

// sizeCheckStage returns the stage that skips the training if a part of the split is too small.
func sizeCheckStage(b *builder, spec jobfile.Spec, split wire.Split) wire.Stage {
	_, inputs := splitSettings(spec, "extract")
	return wire.Stage{
		Name: jobfile.SizeCheckStage, Kind: stagekind.SizeCheck, Inputs: inputs, Skippable: true,
		Settings: b.settings(testSettings(spec, split)),
	}
}
