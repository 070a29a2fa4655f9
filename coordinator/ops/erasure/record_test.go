package erasure_test

import (
	"slices"
	"testing"

	"cohort/coordinator/ops/erasure"
	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
)

// Current datasets treat IDs that differ only in invisible characters as one student, but older datasets treat them as
// different students. The erasure record must match the masked ID in both.
func TestRecord_MatchesIDWithAndWithoutInvisibleCharacters(t *testing.T) {
	t.Parallel()
	key, id := []byte("k"), "ann\u00a0lee\u200b"
	record := erasure.NewRecord([]byte("salt"), id, [][]byte{key}, nil, 1)
	forgotten := wire.NewForgottenSet([]*wire.ForgottenStudent{&record})
	today, before := mask.New(key), mask.New(key)
	before.Unseen = true
	for _, m := range []*mask.Masker{today, before} {
		if forgotten.FindMasked(m.Fingerprint(), m.Mask(id)) == "" {
			t.Errorf("the student is not found as %s", m.Mask(id))
		}
	}
	if forgotten.FindMasked(today.Fingerprint(), today.Mask("bo")) != "" || !forgotten.Has(id) {
		t.Error("another student is found")
	}
}

func TestRecord_ListsEachMaskedIDOnce(t *testing.T) {
	t.Parallel()
	record := erasure.NewRecord([]byte("salt"), "ada", [][]byte{[]byte("k")}, nil, 1)
	got := slices.Sorted(slices.Values(record.Masked))
	if want := slices.Compact(slices.Clone(got)); !slices.Equal(got, want) {
		t.Errorf("masked IDs = %v, want %v", got, want)
	}
}
