package mlflow_test

import (
	"context"
	"fmt"
	"io"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/poll"
)

// withoutBlob is a store that has lost a blob.
type withoutBlob struct {
	lake.Blobs
	hash string
}

func (b withoutBlob) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	if hash == b.hash {
		return nil, lake.ErrNotFound
	}
	return b.Blobs.Get(ctx, hash)
}

func TestRestoredJournal_IsNotServedBeforeDeferredRunsAreErased(t *testing.T) {
	t.Parallel()
	c, id := newCluster(t), lake.Hash([]byte("dataset"))
	names := c.work("0", "erased", fmt.Sprintf(`{"name": "n", "digest": %q}`, id[:12]))
	hash := c.core.State.Read().Journal("mlflow").Segments[0].Records
	expect := func(read, create string) {
		t.Helper()
		c.expectAll([][3]string{{"GET runs/get?run_id=RUN", "", read}, {"POST runs/create", "{}", create}}, names...)
	}
	c.apply(wire.CmdWriteOffBlob, wire.WriteOffBlob{Hash: hash, Reason: "test"})
	expect("400 "+hash, "400 "+hash) // requests fail even though the leader still has the records in memory
	c.apply(wire.CmdErase, wire.Erase{DeferredRuns: []string{id}})
	c.apply(wire.CmdReinstateBlob, wire.ReinstateBlob{Hash: hash})
	expect("400 INVALID_STATE", "400 INVALID_STATE")
	if err := c.service.EraseRuns(t.Context(), []string{id}); err != nil {
		t.Fatal(err)
	}
	c.apply(wire.CmdErase, wire.Erase{ErasedRuns: []string{id}})
	expect("404", "200")
}

func TestJournal_ContinuesWithoutWrittenOffSeries(t *testing.T) {
	t.Parallel()
	c, id := newCluster(t), lake.Hash([]byte("dataset"))
	names := c.work("0", "erased", fmt.Sprintf(`{"name": "n", "digest": %q}`, id[:12]))
	hash := c.core.State.Read().Journal("mlflow").Segments[0].Series
	c.resign()
	c.core.Blobs = withoutBlob{c.core.Blobs, hash}
	c.restart()
	const history = "GET metrics/get-history?run_id=RUN&metric_key=MARK-point"
	c.expectAll([][3]string{{history, "", "500"}}, names...)
	c.apply(wire.CmdWriteOffBlob, wire.WriteOffBlob{Hash: hash, Reason: "test"})
	c.expectAll([][3]string{{history, "", "200"}}, names...)
	if err := c.service.EraseRuns(t.Context(), []string{id}); err != nil || c.keeps("erased-") {
		t.Errorf("the run was not erased: %v", err)
	}
}

func TestJournal_RewritesWrittenOffList(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.work("0", "kept", anyData)
	s, rest := c.core.State.Read().Journal("mlflow").Segments[0], lake.NewMemory()
	records, err := lake.Read(t.Context(), c.core.Blobs, s.Records)
	if err == nil {
		_, err = lake.Write(t.Context(), rest, records)
	}
	if err != nil {
		t.Fatal(err)
	}
	c.resign()
	c.core.Blobs = rest
	c.apply(wire.CmdWriteOffBlob, wire.WriteOffBlob{Hash: s.Named, Reason: "test"})
	c.restart()
	poll.Until(t, "the list is written again", func() bool {
		has, _ := rest.Has(t.Context(), s.Named)
		return has
	})
}
