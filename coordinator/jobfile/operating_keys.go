package jobfile

// WithoutOperatingKeys returns s without the keys that say when and where a job runs, and what happens to its version.
func (s Spec) WithoutOperatingKeys() Spec {
	s.Priority = 0
	s.Pool = ""
	s.Fresh = false
	s.Source.AcceptGap = false
	s.Schedule = ScheduleSpec{}
	s.Deploy = DeploySpec{}
	s.Register.Keep = 0
	s.DropsHistory = false // it has chosen KeepHistory already
	return s
}
