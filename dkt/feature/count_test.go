package feature_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"cohort/dataplane"
	"cohort/dkt/feature"
)

func TestCount_EqualsFitWithCopiedDifficulties(t *testing.T) {
	c := feature.NewCollector()
	c.Add("b", []dataplane.Event{{Time: 1, Item: "q2", Elapsed: 5}, {Time: 2, Item: "q10", Correct: true}})
	c.Add("a", []dataplane.Event{{Time: 1, Item: "q2", Correct: true}})
	got := c.Count()
	want, _ := fit(t, c)
	if feature.CopyDifficulties(got, feature.ItemTable(want[1:])) {
		t.Error("CopyDifficulties = true with a missing item, want false")
	}
	feature.CopyDifficulties(got, feature.ItemTable(want))
	if diff := cmp.Diff(want, got, cmpopts.EquateNaNs()); diff != "" {
		t.Errorf("rows (-want +got):\n%s", diff)
	}
}
