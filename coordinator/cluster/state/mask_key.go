package state

import (
	"encoding/json"

	"cohort/coordinator/cluster/feedrule"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// EarlierMaskKey returns the reference to the mask key of the runs that a job continues. It is empty for the public key. The
// second result is false if the job continues no run.
func (v *View) EarlierMaskKey(spec *jobfile.Spec) (reference string, found bool) {
	settings := v.findRegularSettings(spec)
	if settings == nil && spec.Kind != "import" {
		settings = v.findInheritedSettings(spec)
	}
	var read wire.ImportSettings
	if json.Unmarshal(settings, &read) != nil {
		return "", false
	}
	return read.MaskKey, true
}

// findRegularSettings returns the settings with which a job's last regular run has read its events, or nil. A run that failed
// before it had read them does not count, because its reference may be wrong. An import and a training job often take their
// names from the same file, but do not continue each other.
func (v *View) findRegularSettings(spec *jobfile.Spec) json.RawMessage {
	for _, j := range v.JobsNamed(nil, spec.Name, 0) {
		if (j.Kind == "import") != (spec.Kind == "import") || !v.IsRegularRun(j) {
			continue
		}
		for _, s := range v.Stages(nil, j.ID) {
			readsEvents := s.Kind == stagekind.Import || s.Kind == stagekind.Extract
			if readsEvents && (s.Status == wire.Done || j.Status == wire.Done) {
				return s.Settings
			}
		}
	}
	return nil
}

// findInheritedSettings returns the settings of a pipeline's stored answers, which outlast its jobs. For a renamed pipeline, it
// returns the settings of the pipeline that feeds its model. It returns nil if there are neither.
func (v *View) findInheritedSettings(spec *jobfile.Spec) json.RawMessage {
	if set := v.answerSet(spec.Name); set != nil {
		return set.Settings
	}
	facts := &wire.RunFacts{Model: spec.Register.Model, Course: spec.Course}
	facts.Pipeline = spec.Name
	if stored := v.findFeederAnswers(facts); stored != nil {
		return stored.Settings
	}
	if feeder := v.findOtherFeeder(facts); feeder.extract != nil && feedrule.ServesSameCourse(*facts, feeder.facts) {
		return feeder.extract.Settings
	}
	return nil
}
