package erasure

import (
	"encoding/json"
	"errors"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/settings"
)

func TestChooseCandidate_AsksForFullIDIfSitesAreUnknown(t *testing.T) {
	t.Parallel()
	const withSite = "actor.mbox || actor.account.homePage + actor.account.name"
	bare := wire.StudentToForget{Student: "42"}
	for _, c := range []struct {
		mapping  string
		student  wire.StudentToForget
		existing []string
		want     wire.Code
	}{
		{withSite, bare, nil, wire.CodeConflict},
		{withSite, bare, []string{"42"}, wire.CodeConflict},
		{withSite, bare, []string{"east / 42"}, wire.CodeConflict},
		{withSite, wire.StudentToForget{Student: "42", Exact: true}, nil, wire.OK},
		{withSite, wire.StudentToForget{Student: "east / 42"}, nil, wire.OK},
		{"school + user", bare, nil, wire.CodeNotFound},
		{"school + user", bare, []string{"42"}, wire.OK},
		{"actor.account.name", bare, nil, wire.OK},
	} {
		encoded, err := json.Marshal(wire.ImportSettings{Columns: settings.Columns{Student: c.mapping}})
		if err != nil {
			t.Fatal(err)
		}
		for status, dataset := range map[wire.Status]string{wire.Done: "old", wire.Running: ""} {
			stage := &wire.Stage{Kind: stagekind.Import, Status: status, Settings: encoded, Outputs: map[string]string{"dataset": dataset}}
			var sites siteSurvey
			sites.addJob(&wire.Job{Status: status}, []*wire.Stage{stage}, map[string]*wire.Dataset{"old": {ID: "old"}})
			_, err := chooseCandidate(c.student, c.existing, sites)
			got := wire.OK
			if refusal, ok := errors.AsType[*wire.Error](err); ok {
				got = refusal.Code
			}
			if got != c.want {
				t.Errorf("%+v, import %s: got error %v", c, status, err)
			}
		}
	}
}
