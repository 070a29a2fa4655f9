package routes

import (
	"encoding/json"
	"fmt"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// markCommandsPrivate keeps workers of feature level 25 from quoting console output in errors, which they also write to their own
// logs. It leaves the stored settings unchanged, because they are part of a stage's cache key.
func markCommandsPrivate(assignments []wire.Assignment) (err error) {
	for k := range assignments {
		s := &assignments[k].Stage
		if s.Kind != stagekind.Exec {
			continue
		}
		settings := s.ExecSettings()
		settings.Private = true
		if s.Settings, err = json.Marshal(settings); err != nil {
			return fmt.Errorf("encode the settings of stage %s: %w", s.Name, err)
		}
	}
	return nil
}

// indexOfLines returns the Raft index by which a report's log lines are ordered against erasures. An erasure waits for the tasks
// that may have read the student, so the lines of a running task are current. The lines of an assignment that has ended may have
// waited on the worker since the assignment began.
func indexOfLines(v *state.View, k *wire.Task, q wire.Progress) uint64 {
	if k.Token == q.Token {
		return v.Index()
	}
	return q.Token
}
