package expand

import "cohort/coordinator/jobfile"

// fingerprintOf returns the value of wire.ModelVersion.Fingerprint for a job file. It covers the settings that shape a model. It omits
// hardware, and everything that changes without an edit of those settings: uploaded tables, and the exclusions of resolved items.
func (b *builder) fingerprintOf(spec jobfile.Spec) string {
	spec = spec.WithoutNamesFile()
	shaping := jobfile.Spec{
		Kind: spec.Kind, Model: spec.Model, Train: spec.Train, Tune: spec.Tune, Split: spec.Split, Mastered: spec.Mastered, Data: spec.Data,
	}
	shaping.Train.Workers = jobfile.Workers{}
	shaping.Train.GPU = ""
	shaping.Train.Kernels = ""
	shaping.Split.File = ""
	shaping.Split.FileName = ""
	shaping.Data.Events = ""
	shaping.Data.EventsName = ""
	shaping.Data.Lookup.File = ""
	shaping.Data.Lookup.FileName = ""
	shaping.Data.Exclude = nil
	shaping.Data.Shards = 0
	text, err := shaping.Text()
	b.addError(err)
	return hashJobFile(text)[:fingerprintDigits]
}
