package state_test

import (
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// erasureLog applies erasure commands to a store. The time of each command is its index.
type erasureLog struct {
	t     *testing.T
	store *state.Store
}

func newErasureLog(t *testing.T) erasureLog {
	t.Helper()
	l := erasureLog{t: t, store: state.New()}
	l.apply(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
	l.apply(wire.CmdPutAudit, wire.PutAudit{Key: []byte("key")})
	return l
}

func (l erasureLog) apply(n wire.Number, body any) (index uint64) {
	l.t.Helper()
	env, err := state.Envelope(n, body, "test", "")
	if err != nil {
		l.t.Fatal(err)
	}
	index = l.store.Read().Index() + 1
	env.Time = int64(index)
	if err := l.store.Apply(index, env).Err(); err != nil {
		l.t.Fatal(err)
	}
	return index
}

func (l erasureLog) request(record wire.ForgottenStudent) {
	l.t.Helper()
	l.apply(wire.CmdForgetStudents, wire.ForgetStudents{
		Students: []wire.ForgottenStudent{record},
		Lookups:  []wire.ErasureLookup{{ID: record.ID, Masks: [][]byte{[]byte(record.ID)}}}, LookupKey: wire.LookupKeyID([]byte("key")),
	})
}

func (l erasureLog) summary() *state.ErasureSummary { return l.store.Read().ErasureSummary(nil) }

func recordIDs(records []*wire.ForgottenStudent) (ids string) {
	for _, record := range records {
		ids += record.ID
	}
	return ids
}

// checkErasureSummary fails the test if a view's memo is outdated.
func checkErasureSummary(t *testing.T, v *state.View) {
	t.Helper()
	got := v.ErasureSummary(nil)
	if want := v.SummariseErasures(); !reflect.DeepEqual(got, want) {
		t.Fatalf("erasure summary = %+v, want %+v", got, want)
	}
}

func TestErasureSummary_FollowsEveryStepOfAnErasure(t *testing.T) {
	t.Parallel()
	l := newErasureLog(t)
	type progress struct {
		Unfinished, Unredacted, Uncertified, Finished string
		Through, OldestLookup                         uint64
	}
	expect := func(when string, want progress) {
		t.Helper()
		for _, v := range []*state.View{l.store.Read(), loadSnapshot(t, snapshotOf(t, l.store)).Read()} {
			s := v.ErasureSummary(nil)
			got := progress{
				Unfinished: recordIDs(s.Unfinished), Unredacted: recordIDs(s.Unredacted), Uncertified: recordIDs(s.Uncertified),
				Finished: recordIDs(s.FinishedAfter(0)), Through: v.ErasedThrough(), OldestLookup: s.OldestLookup,
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("%s (-want +got):\n%s", when, diff)
			}
		}
	}
	expect("at first", progress{})

	l.request(wire.ForgottenStudent{ID: "a", Salt: []byte("salt"), Requested: 2})
	l.request(wire.ForgottenStudent{ID: "b", Salt: []byte("salt"), Requested: 1})
	expect("after the requests", progress{Unfinished: "ab", Uncertified: "ab"})

	first := l.apply(wire.CmdErase, wire.Erase{Students: []string{"b"}, Redactions: &wire.Redactions{}})
	second := l.apply(wire.CmdErase, wire.Erase{Students: []string{"a"}})
	expect("after the passes", progress{Unredacted: "a", Uncertified: "ab", Finished: "ba", Through: second, OldestLookup: first})

	l.apply(wire.CmdPutErasures, wire.PutErasures{Erasures: []wire.StudentErasure{{Student: "b", Erased: int64(first)}}})
	expect("after a certificate", progress{Unredacted: "a", Uncertified: "a", Finished: "ba", Through: second, OldestLookup: first})

	l.apply(wire.CmdDropErasureLookups, wire.DropErasureLookups{Through: first})
	expect("without a lookup", progress{Unredacted: "a", Uncertified: "a", Finished: "ba", Through: second, OldestLookup: second})

	s := l.summary()
	if got := recordIDs(s.FinishedAfter(first)); got != "a" {
		t.Errorf("FinishedAfter(%d) = %q, want %q", first, got, "a")
	}
	if s.LastRequested != 2 {
		t.Errorf("LastRequested = %d, want 2", s.LastRequested)
	}
	if s.LastErased != int64(second) {
		t.Errorf("LastErased = %d, want %d", s.LastErased, second)
	}
}

func TestErasureSummary_IsComputedOncePerChange(t *testing.T) {
	t.Parallel()
	l := newErasureLog(t)
	l.request(wire.ForgottenStudent{ID: "a", Salt: []byte("salt")})
	old := l.store.Read()
	first := old.ErasureSummary(nil)

	l.apply(wire.CmdAppendAttempts, wire.AppendAttempts{Attempts: []wire.Attempt{{ID: "1", Student: "ben", Skill: "s"}}})
	if l.summary() != first {
		t.Error("got a new summary after an unrelated command, want the same one")
	}
	l.request(wire.ForgottenStudent{ID: "b", Salt: []byte("salt")})
	if got := l.summary().Count; got != 2 {
		t.Errorf("the new view has %d records, want 2", got)
	}
	if old.ErasureSummary(nil) != first {
		t.Error("the old view got a new summary, want the same one")
	}
	restored := loadSnapshot(t, snapshotOf(t, l.store))
	afterRestore := restored.Read().ErasureSummary(nil)
	if restored.Read().ErasureSummary(nil) != afterRestore {
		t.Error("got two summaries after a restore, want one")
	}
}

func TestErasureSummary_DigestIdentifiesTheSet(t *testing.T) {
	t.Parallel()
	owners := map[string]string{} // by digest
	for name, record := range map[string]wire.ForgottenStudent{
		"plain":      {ID: "a", Salt: []byte("salt")},
		"other ID":   {ID: "b", Salt: []byte("salt")},
		"other salt": {ID: "a", Salt: []byte("pepper")},
		"masked":     {ID: "a", Salt: []byte("salt"), Masked: []string{"m"}},
		"exact":      {ID: "a", Salt: []byte("salt"), Exact: true},
	} {
		l := newErasureLog(t)
		l.request(record)
		digest := l.summary().Digest
		if other, isTaken := owners[digest]; isTaken {
			t.Errorf("%q and %q have the same digest, want different ones", name, other)
		}
		owners[digest] = name

		l.apply(wire.CmdErase, wire.Erase{Students: []string{record.ID}})
		if got := l.summary().Digest; got != digest {
			t.Errorf("%s: digest after the pass = %s, want %s", name, got, digest)
		}
	}
}
