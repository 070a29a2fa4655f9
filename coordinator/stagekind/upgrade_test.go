package stagekind_test

import (
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/dataplane/featurelevel"
)

// An upgrade waits for an old worker only if the worker lacks a version of some stage.
func TestVersionAt_RisesWhereOldWorkersLackRules(t *testing.T) {
	t.Parallel()
	for kind, level := range map[stagekind.Kind]int{
		stagekind.Exec:     featurelevel.ExecResources,
		stagekind.Extract:  featurelevel.FullExports,
		stagekind.Validate: featurelevel.RestoredAnswers,
		stagekind.Evaluate: featurelevel.IgnoredSettings,
		stagekind.Promote:  featurelevel.OrderedReleases,
		stagekind.Test:     featurelevel.ScriptModels,
		stagekind.Cross:    featurelevel.SmallFolds,
		stagekind.Train:    featurelevel.EarlyStopping,
		stagekind.Trial:    featurelevel.EarlyStopping,
	} {
		before := stagekind.VersionAt(kind, level-1)
		if got := stagekind.VersionAt(kind, level); got <= before {
			t.Errorf("version of %s at level %d = %d, want more than %d", kind, level, got, before)
		}
	}
}
