package jobfile

import (
	"cmp"
	"time"

	"cohort/dataplane/mask"
)

// The names of the choices that a stored job file expresses with an empty value.
const (
	engineKernels       = "kernels"
	elapsedMilliseconds = "ms"
	encodingUTF8        = "utf-8"
)

// Filled returns a stored job file with the values that its empty keys stand for. The result only describes a job. It must
// not be run, because cache keys depend on the empty values.
func (s Spec) Filled() Spec {
	for _, r := range allRules() {
		*r.field(&s) = cmp.Or(*r.field(&s), r.earlier)
	}
	s.Data.Columns.ElapsedUnit = cmp.Or(s.Data.Columns.ElapsedUnit, elapsedMilliseconds)
	s.Data.Columns.TimeZone = cmp.Or(s.Data.Columns.TimeZone, time.UTC.String())
	s.Data.Encoding = cmp.Or(s.Data.Encoding, encodingUTF8)
	s.Mask.Key = cmp.Or(s.Mask.Key, mask.Public)
	s.Model.Engine = cmp.Or(s.Model.Engine, engineKernels)
	s.Model.Kind = cmp.Or(s.Model.Kind, DKT)
	s.Split.By = cmp.Or(s.Split.By, SplitByStudent)
	s.Train.GPU = cmp.Or(s.Train.GPU, DefaultSpec().Train.GPU)
	if s.Split.File != "" {
		s.Split.Student = cmp.Or(s.Split.Student, s.Data.Columns.Student)
	}
	if s.Schedule.Cron != "" {
		s.Schedule = s.Schedule.Filled()
		s.Schedule.MaxWait = cmp.Or(s.Schedule.MaxWait, DefaultMaxWait)
	}
	if s.Source.Kind == "postgres" {
		s.Source.Postgres = s.Source.Postgres.Filled()
	}
	return s
}
