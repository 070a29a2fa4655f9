package progress

import (
	"encoding/json"
	"fmt"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// PartsLine formats the progress of a stage's trials or folds, such as "3/5 folds, 1 running".
// It returns "" if the stage has neither.
func PartsLine(s wire.StageView) string {
	if len(s.Parts) == 0 {
		return ""
	}
	total, word := partsOf(s)
	line := fmt.Sprintf("%d/%d %s", partsEnded(s), total, word)
	if n := s.Parts[wire.Running]; n > 0 {
		line += fmt.Sprintf(", %d running", n)
	}
	if n := s.Parts[wire.Failed]; n > 0 {
		line += fmt.Sprintf(", %d failed", n)
	}
	if s.Best != nil {
		line += fmt.Sprintf(", best %.4f", *s.Best)
	}
	return line
}

// partsOf returns the planned number of a stage's trials or folds, and the noun for them.
func partsOf(s wire.StageView) (total int, word string) {
	var set struct {
		Tune  struct{ Trials int }
		Folds int
	}
	switch err := json.Unmarshal(s.Settings, &set); {
	case err == nil && s.Kind == stagekind.Tune:
		return set.Tune.Trials, "trials"
	case err == nil && s.Kind == stagekind.Cross:
		return set.Folds, "folds"
	}
	for _, n := range s.Parts {
		total += n
	}
	return total, "parts"
}

// partsEnded does not count stopped parts, because a retry resumes them.
func partsEnded(s wire.StageView) int {
	return s.Parts[wire.Done] + s.Parts[wire.Failed]
}
