package extract

import (
	"strings"
	"testing"

	"cohort/coordinator/auth/privacy"
	"cohort/dataplane/settings"
)

// The coordinator recognizes these warnings by their wording.
func TestFilter_QuotesValuesOnlyInWarningsThatViewersCannotRead(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "")
	p.settings.Filter = []settings.Filter{{Column: "problem", Drop: []string{"p1", "ada7"}}}
	p.send(week(1))
	unmatched := p.extract()
	p.send(edited(week(2), func(r *record) { r.Item = "ADA7" }))
	for name, result := range map[string][]byte{"unmatched value": unmatched.Result, "another case": p.extract().Result} {
		if !strings.Contains(string(result), "ada7") {
			t.Errorf("%s: result = %s, want a warning that quotes the value", name, result)
		}
		if shown := string(privacy.HideFilterWarningsInJSON(result)); strings.Contains(strings.ToLower(shown), "ada7") {
			t.Errorf("%s: viewers see the value in %s", name, shown)
		}
	}
}
