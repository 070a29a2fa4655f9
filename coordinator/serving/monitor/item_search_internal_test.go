package monitor

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

func searchedItems() []wire.LiveItem {
	return []wire.LiveItem{
		{Item: "Q1", Report: &wire.ItemReport{Skill: "sums", Students: 50, Finding: wire.ItemWrongKey}},
		{Item: "q12", Report: &wire.ItemReport{Skill: "2", Students: 20}},
		{Item: "q3", Report: &wire.ItemReport{Skill: "2", Students: 19}},
		{Item: "q14", Resolution: &wire.ItemResolution{Item: "q14"}},
	}
}

func TestItemFilter_MatchesIDsAndSkillNames(t *testing.T) {
	for _, c := range []struct {
		filter itemFilter
		want   []string
	}{
		{itemFilter{}, []string{"Q1", "q12", "q3", "q14"}},
		{itemFilter{needsReport: true}, []string{"Q1", "q12", "q3"}},
		{itemFilter{search: "q1"}, []string{"Q1", "q12", "q14"}},
		{itemFilter{search: "q1", skill: "2"}, []string{"q12"}},
		{itemFilter{search: "sum"}, []string{"Q1"}},
		{itemFilter{search: "ratio", skillNames: map[string]string{"2": "Ratios"}}, []string{"q12", "q3"}},
	} {
		var got []string
		for _, item := range slices.DeleteFunc(searchedItems(), c.filter.rejects) {
			got = append(got, item.Item)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %v, want %v", c.filter, got, c.want)
		}
	}
}

func TestSummarizeItems_CountsOnlyItemsWithEnoughStudentsAsChecked(t *testing.T) {
	want := &wire.ItemsSummary{
		Reported: 3, Checked: 2, MinStudents: 20, Findings: 1,
		Skills: []string{"2", "sums"}, Resolutions: []wire.ItemResolution{{Item: "q14"}},
	}
	if diff := cmp.Diff(want, summarizeItems(searchedItems())); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestItemFilter_MatchesEachSkillOfCombination(t *testing.T) {
	filter := itemFilter{search: "ratios", skillNames: map[string]string{"1": "Sums", "4": "Ratios"}}
	if filter.rejects(wire.LiveItem{Item: "q", Report: &wire.ItemReport{Skill: "1+4"}}) {
		t.Error("the search for the name of skill 4 rejects an item of the skills 1+4")
	}
}
