package blobs_test

import (
	"context"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

const leftoverText = "rows of an erased student"

// oneLeftover is a list with one blob, which records its updates.
type oneLeftover struct {
	hash         string
	isWeights    bool // the blob is not listed, but an erasure has removed it from a version
	isReferenced bool
	updates      []wire.UpdateLeftovers
}

func (l *oneLeftover) Has(hash string) bool { return hash == l.hash && !l.isWeights }

func (l *oneLeftover) DroppedWeights(context.Context) map[string]bool {
	return map[string]bool{l.hash: l.isWeights}
}

func (l *oneLeftover) Referenced(context.Context) (map[string]bool, error) {
	return map[string]bool{l.hash: l.isReferenced}, nil
}

func (l *oneLeftover) Update(_ context.Context, c wire.UpdateLeftovers) error {
	l.updates = append(l.updates, c)
	return nil
}

func TestLeftover_IsCopiedOnlyOnDemand(t *testing.T) {
	t.Parallel()
	hash := lake.Hash([]byte(leftoverText))
	add := wire.UpdateLeftovers{Add: []string{hash}}
	lift := wire.UpdateLeftovers{Lift: []string{hash}}
	sync := func(s *site) error { return s.store.Sync(t.Context()) }
	upload := func(s *site) error { return put(t, s, leftoverText) }
	read := func(s *site) error {
		_, err := lake.Read(t.Context(), s.store, hash)
		return err
	}
	look := func(s *site) error {
		_, err := s.store.Has(t.Context(), hash)
		return err
	}
	for name, test := range map[string]struct {
		act          func(s *site) error
		isWeights    bool
		isReferenced bool
		wantCopy     bool
		wantUpdates  []wire.UpdateLeftovers
	}{
		"sync":                   {act: sync},
		"sync after a reference": {act: sync, isReferenced: true, wantCopy: true, wantUpdates: []wire.UpdateLeftovers{add}},
		"sync of old weights":    {act: sync, isWeights: true},
		"sync of equal weights":  {act: sync, isWeights: true, isReferenced: true, wantCopy: true},
		"read":                   {act: read, wantCopy: true, wantUpdates: []wire.UpdateLeftovers{add}},
		"upload":                 {act: upload, wantCopy: true, wantUpdates: []wire.UpdateLeftovers{lift}},
		"check before an upload": {act: look, wantCopy: true, wantUpdates: []wire.UpdateLeftovers{add, lift}},
	} {
		t.Run(name, func(t *testing.T) {
			all := cluster(t, 2)
			if _, err := lake.Write(t.Context(), all[0].DirStore, []byte(leftoverText)); err != nil {
				t.Fatal(err)
			}
			list := &oneLeftover{hash: hash, isWeights: test.isWeights, isReferenced: test.isReferenced}
			all[1].store.Leftovers = list
			if err := test.act(all[1]); err != nil {
				t.Fatal(err)
			}
			if got := all[1].holds(t, leftoverText); got != test.wantCopy {
				t.Errorf("has a copy = %t, want %t", got, test.wantCopy)
			}
			if diff := cmp.Diff(test.wantUpdates, list.updates); diff != "" {
				t.Errorf("updates (-want +got):\n%s", diff)
			}
		})
	}
}
