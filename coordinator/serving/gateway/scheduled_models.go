package gateway

import (
	"sync"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// scheduledModel is a model that a scheduled pipeline registers. Its name and course are known before its first version.
type scheduledModel struct {
	name string // empty if the job file registers no model
	wire.CourseSettings
}

// scheduledModels reads the models of the stored schedules. It parses each job file once. The zero value is ready to use.
type scheduledModels struct {
	mu     sync.Mutex
	parsed map[string]scheduledModel // by the hash of the job file
}

// list returns the models that the schedules register, in the order of the schedules' names.
func (s *scheduledModels) list(view *state.View) []scheduledModel {
	s.mu.Lock()
	defer s.mu.Unlock()
	var models []scheduledModel
	current := map[string]scheduledModel{}
	for _, schedule := range view.Schedules(nil) {
		m, ok := s.parsed[schedule.SpecHash]
		if !ok {
			m = parseScheduledModel(schedule)
		}
		current[schedule.SpecHash] = m
		if m.name != "" {
			models = append(models, m)
		}
	}
	s.parsed = current // drops the job files that no schedule uses any more
	return models
}

// find returns the model of the first schedule that registers the name.
func (s *scheduledModels) find(view *state.View, name string) (scheduledModel, bool) {
	for _, m := range s.list(view) {
		if m.name == name {
			return m, true
		}
	}
	return scheduledModel{}, false
}

// parseScheduledModel returns the model that a schedule's job file registers. The name is empty if the job file is
// invalid or registers no model.
func parseScheduledModel(s *wire.Schedule) scheduledModel {
	spec, err := jobfile.ParseStored(s.Name, s.Spec)
	if err != nil {
		return scheduledModel{} // the schedule's runs report the error
	}
	settings := wire.CourseSettings{Course: spec.Course, KeepHistory: spec.KeepHistory}
	return scheduledModel{name: spec.Register.Model, CourseSettings: settings}
}
