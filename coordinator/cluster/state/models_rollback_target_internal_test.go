package state

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestVersionBefore_FollowsTheProductionHistory(t *testing.T) {
	t.Parallel()
	const retired = 9
	for name, c := range map[string]struct {
		changes       []int // the versions that went into production; negative for a rollback
		serving, want int
	}{
		"the production version is serving":      {[]int{1, 3, 2}, 2, 3},
		"a later version was never deployed":     {[]int{1, 2, 3, 4}, 3, 2},
		"the model was already rolled back":      {[]int{1, 3, 2, -3}, 2, 3},
		"the serving version was promoted twice": {[]int{1, 2, 3, 2, -3}, 2, 3},
		"a second rollback":                      {[]int{1, 2, 3, -2}, 2, 1},
		"a retired version":                      {[]int{1, retired, 10}, 10, 1},
		"only a retired version":                 {[]int{retired, 10}, 10, 0},
		"the first version":                      {[]int{1, 2}, 1, 0},
	} {
		var history []wire.ModelChange
		for _, version := range c.changes {
			change := wire.ModelChange{Version: version, To: wire.Production}
			if version < 0 {
				change.Version, change.What = -version, wire.ChangeRolledBack
			}
			history = append(history, change)
		}
		if got := versionBefore(history, c.serving, func(version int) bool { return version == retired }); got != c.want {
			t.Errorf("%s: got version %d, want %d", name, got, c.want)
		}
	}
}
