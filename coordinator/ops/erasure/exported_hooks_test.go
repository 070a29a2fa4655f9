package erasure

import (
	"context"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// FindSupersets returns the commands that followExports would commit.
func FindSupersets(ctx context.Context, v *state.View, blobs lake.Blobs) []wire.PutSuperset {
	search := supersetSearch{blobs: blobs}
	return search.findSupersets(ctx, v)
}

// SignDueCertificates issues the due certificates, as a leader with a clean attempt index does.
func SignDueCertificates(ctx context.Context, core service.Core) error {
	v := core.State.Read()
	s := newService(Config{Core: core, Runs: noRuns{}, Members: fixedMembers{"c1", "c2", "c3"}, Workers: workerCaches{}})
	s.indexCleaned = v.ErasedThrough()
	return s.certifyDue(ctx, v)
}
