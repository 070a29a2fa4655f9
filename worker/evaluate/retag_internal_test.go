package evaluate

import (
	"fmt"
	"slices"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// taggedLog returns the answers of five students to 200 items, on four skills.
func taggedLog() (events []dataplane.Event) {
	for student := range 5 {
		for item := range 200 {
			events = append(events, dataplane.Event{
				Student: fmt.Sprintf("%032x", student), Time: int64(item + 1), Item: fmt.Sprint("q", item), Skill: fmt.Sprint("k", item%4),
			})
		}
	}
	return events
}

func storeTagged(t *testing.T, b lake.Blobs, events []dataplane.Event, mask string) string {
	t.Helper()
	all := lake.NewEvents()
	for _, e := range events {
		if err := all.Add(e); err != nil {
			t.Fatal(err)
		}
	}
	_, id, err := lake.WriteDataset(t.Context(), b, all, mask)
	if err != nil {
		t.Fatal(err)
	}
	return id
}

func TestFindRetagging_TellsOtherSkillsFromOtherExports(t *testing.T) {
	type events = []dataplane.Event
	retag := func(skill string, isChanged func(dataplane.Event) bool) func(events) events {
		return func(all events) events {
			for k, e := range all {
				if isChanged(e) {
					all[k].Skill = skill
				}
			}
			return all
		}
	}
	isFirstItem := func(e dataplane.Event) bool { return e.Item == "q0" }
	hasFirstSkill := func(e dataplane.Event) bool { return e.Skill == "k0" }
	newUnit := dataplane.Event{Student: fmt.Sprintf("%032x", 0), Time: 1000, Item: "new", Skill: "new"}
	for name, c := range map[string]struct {
		edit       func(events) events
		mask       string
		isRetagged bool
	}{
		"a renamed skill":     {edit: retag("k0a", hasFirstSkill), isRetagged: true},
		"an item's new skill": {edit: retag("k0a", isFirstItem)},
		"a merger":            {edit: retag("k1", hasFirstSkill), isRetagged: true},
		"a corrected item":    {edit: retag("k1", isFirstItem)},
		"a filter":            {edit: func(all events) events { return slices.DeleteFunc(all, hasFirstSkill) }},
		"a newer export":      {edit: func(all events) events { return append(all, newUnit) }},
		"another mask key":    {edit: retag("k1", hasFirstSkill), mask: "other"},
	} {
		t.Run(name, func(t *testing.T) {
			blobs, err := lake.OpenCache(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			scheduled := &wire.FedDataset{Dataset: storeTagged(t, blobs, taggedLog(), "mask"), IDColumns: "the columns"}
			got, err := findRetagging(t.Context(), blobs, scheduled, storeTagged(t, blobs, c.edit(taggedLog()), "mask"+c.mask))
			if err != nil {
				t.Fatal(err)
			}
			if isRetagged := got == scheduled.IDColumns; isRetagged != c.isRetagged {
				t.Errorf("columns = %q, want a re-tagging: %t", got, c.isRetagged)
			}
		})
	}
}
