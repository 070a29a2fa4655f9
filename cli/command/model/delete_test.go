package model

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestDeletableVersions_DoesNotCountExternalVersionsAsKept(t *testing.T) {
	t.Parallel()
	var m wire.ModelView
	for k, external := range []*wire.External{nil, nil, {}, {}} {
		m.List = append(m.List, wire.ModelVersion{Version: k + 1, Stage: wire.Development, External: external})
	}
	if got := deletableVersions(m, 1); len(got) != 2 || got[0].Version != 1 || got[1].Version != 3 {
		t.Errorf("%+v would be deleted", got)
	}
}
