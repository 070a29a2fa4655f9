package jobfile_test

import (
	"testing"

	"cohort/coordinator/jobfile"
)

func TestWorkPerAnswer_FollowsTheShape(t *testing.T) {
	t.Parallel()
	dkt := jobfile.ModelSpec{Hidden: 200, Layers: 1, Embed: 200}
	rekt := jobfile.ModelSpec{Kind: jobfile.ReKT, Hidden: 32}
	for name, c := range map[string]struct {
		before, after jobfile.ModelSpec
		wantCostlier  bool
	}{
		"wider embedding": {before: dkt, after: jobfile.ModelSpec{Hidden: 200, Embed: 800, Dropout: 0.5}},
		"slightly wider":  {before: dkt, after: jobfile.ModelSpec{Hidden: 224}},
		"wider":           {before: dkt, after: jobfile.ModelSpec{Hidden: 256}, wantCostlier: true},
		"second layer":    {before: dkt, after: jobfile.ModelSpec{Hidden: 200, Layers: 2}, wantCostlier: true},
		"dkt to rekt":     {before: dkt, after: rekt},
		"wider rekt":      {before: rekt, after: jobfile.ModelSpec{Kind: jobfile.ReKT, Hidden: 64}, wantCostlier: true},
		"first training":  {before: jobfile.ModelSpec{Kind: jobfile.Starter}, after: rekt, wantCostlier: true},
	} {
		t.Run(name, func(t *testing.T) {
			ratio := float64(c.after.WorkPerAnswer()) / float64(c.before.WorkPerAnswer())
			if got := ratio >= 1.5; got != c.wantCostlier {
				t.Errorf("the work rises by a factor of %.2f; costlier = %t, want %t", ratio, got, c.wantCostlier)
			}
		})
	}
}
