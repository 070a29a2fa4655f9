package jobfile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// The defaults in a search of train.schedule. Falling derives these values for a log of medium size, and in a short run they also suit
// the other schedules.
const (
	scheduleSearchRate  = 0.01
	scheduleSearchBatch = 32
)

// needsFixedValue reports whether a search lacks values for train.lr or train.batch, which only Falling can derive from the data.
func (s Spec) needsFixedValue(path string) bool {
	_, isSearched := s.Tune.Space[path]
	derivesValues := s.Model.Describe().Rules && s.Train.Schedule == Falling
	triesOtherSchedule := slices.ContainsFunc(s.Tune.Space["train.schedule"].Values, func(name any) bool { return name != Falling })
	return derivesValues && triesOtherSchedule && !isSearched
}

// withScheduleSearchDefaults returns s with a learning rate and a batch size that every searched schedule can use.
func (s Spec) withScheduleSearchDefaults() Spec {
	if s.needsFixedValue("train.lr") {
		s.Train.LR = cmp.Or(s.Train.LR, scheduleSearchRate)
	}
	if s.needsFixedValue("train.batch") {
		s.Train.Batch = cmp.Or(s.Train.Batch, scheduleSearchBatch)
	}
	return s
}

// scheduleSearchWarnings lists the defaults that the job uses only because it searches train.schedule.
func (s Spec) scheduleSearchWarnings(written func(path string) bool) []string {
	var fixed []string
	for _, path := range []string{"train.lr", "train.batch"} {
		if s.Tune.Trials > 0 && s.needsFixedValue(path) && !written(path) {
			fixed = append(fixed, fmt.Sprintf("%s is %v", path, valueAt(s.withScheduleSearchDefaults(), path)))
		}
	}
	if len(fixed) == 0 {
		return nil
	}
	return []string{"tune.space.train.schedule: in every trial, " + strings.Join(fixed, " and ") +
		", whatever the dataset's size. To use other values, set or search them"}
}
