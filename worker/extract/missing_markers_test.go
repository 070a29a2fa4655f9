package extract

import (
	"testing"

	"cohort/dataplane/featurelevel"
	"cohort/dataplane/settings"
)

func TestMayDiffer_ComparesOnlyMappingsThatMarkersAffect(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		columns settings.Columns
		layout  string
		want    bool
	}{
		"plain":            {columns: settings.Columns{Student: "a || b"}},
		"points":           {columns: settings.Columns{Correct: settings.Correct{Column: "points + max"}}, want: true},
		"date and time":    {columns: settings.Columns{Time: "date + time"}, want: true},
		"own alternatives": {columns: settings.Columns{Student: "a || b", Missing: []string{"-"}}, want: true},
		"wide":             {layout: "wide", want: true},
	} {
		var c rulesCheck
		c.levels.newestRules = newestRules(featurelevel.MissingMarkers)
		c.settings.Columns = test.columns
		c.settings.Layout = test.layout
		if got := c.mayDiffer(newestRules(featurelevel.MissingMarkers - 1)); got != test.want {
			t.Errorf("%s: mayDiffer = %t, want %t", name, got, test.want)
		}
	}
}
