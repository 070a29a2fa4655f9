package jobfile

import "slices"

// ImpliedDefaults returns the value that each key would have if the file of s omitted only that key. A stored job file lists all
// keys, so only its differences from these values show what its author chose.
func (s Spec) ImpliedDefaults() Spec {
	d := s.defaults()
	d.Train.Schedule = DefaultSpecOf(s.Model.Kind).Train.Schedule
	if s.Split.By == SplitByTime {
		d.Split.Valid = timeSplitValid
	}
	if s.Split.File != "" {
		d.Split.Student = s.Data.Columns.Student
	}

	// An optional section has its defaults only if the job enables it.
	if s.Tune.Sampler == "" {
		d.Tune = TuneSpec{}
	}
	if s.Register.Model == "" {
		d.Gates = GatesSpec{}
	}
	if s.Register.Starter {
		d.Gates.AUC = 0
		d.Gates.Accuracy = 0
	}
	d.Gates.Starter = s.Gates.Starter
	if !s.Deploys() {
		d.Deploy = DeploySpec{}
	}
	d.Deploy.Replicas = 0 // this key stands for the choice to deploy

	for _, r := range allRules() {
		omitted := s
		if s.scalesWithLog() {
			omitted.Open = s.openKeys()
			omitted.Train = s.Train.ForLogSize(0, 0)
		}
		omitted.DefaultEpochs = s.omitsEpochs()
		*r.field(&omitted) = ""
		omitted = omitted.WithCurrentRules()
		*r.field(&d) = *r.field(&omitted)
	}
	if s.Model.Describe().Rules && s.Train.Schedule == Falling && !s.Train.ChoosesLength() {
		d.Train.Epochs = 0 // by default, training chooses the number, so every fixed number is a choice
	}
	if s.scalesWithLog() { // the file would omit these keys if training chose their values
		d.Train.Patience = PatienceBySize
		if s.suitsLargeBatch() {
			d.Train.Batch = 0
			d.Train.LR = 0
		}
	}
	return d
}

// IneffectiveKeys returns the keys and sections that differ from their defaults, although the job would run the same with the
// defaults.
func (s Spec) IneffectiveKeys() []string {
	f := ignoredFinder{spec: s, defaults: s.defaults()}
	f.checkJob()
	// A patience that is never reached still turns off the default early stopping.
	patience := f.defaults.Train.Patience
	stopsByDefault := patience > 0 && patience < s.Train.MaxEpochs()
	return slices.DeleteFunc(f.paths, func(path string) bool { return path == "train.patience" && stopsByDefault })
}
