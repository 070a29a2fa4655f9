package serve_test

import (
	"slices"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dkt/checkpoint"
)

func TestStep_ReportsUnsupportedPauses(t *testing.T) {
	const day, start = 24 * 3600 * 1000, 1_700_000_000_000
	r := startReplica(t, storeModel(t, func(k *storedModel) {
		ofClocks(k)
		k.describe = func(m *checkpoint.Model) { m.Pauses = &checkpoint.SupportedPauses{Student: 2 * day, Skill: 5 * day} }
	}).config(t))
	on := func(skill string, days int64) wire.StepAttempt {
		return wire.StepAttempt{Skill: skill, Answered: (start + days*day) * 1000}
	}
	log := []wire.StepAttempt{on("7", 0), on("new", 0), on("a b", 3)}
	for name, c := range map[string]struct {
		log     []wire.StepAttempt
		at      int64
		student bool
		skills  []string
	}{
		"no answers":          {nil, start, false, nil},
		"at both limits":      {log, start + 5*day, false, nil},
		"just past them":      {log, start + 5*day + 1, true, []string{"7", "new"}},
		"back from a holiday": {append(slices.Clip(log), on("7", 40)), 0, false, []string{"new", "a b"}},
	} {
		got := replyToStep(t, r, wire.StepRequest{Student: name, Attempts: c.log, At: c.at})
		if got.Beyond != c.student || !slices.Equal(got.BeyondSkills, c.skills) {
			t.Errorf("%s: got %t and %q, want %t and %q", name, got.Beyond, got.BeyondSkills, c.student, c.skills)
		}
	}
}
