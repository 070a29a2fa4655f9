package itemreport

import (
	"fmt"
	"math"
	"testing"

	"cohort/coordinator/wire"
)

// addItem adds an item whose students are spread evenly over five abilities, and answer as often correctly as expected.
func addItem(c *Counts, name, skill string, students int32, easiness, slope float64) {
	var p period
	for _, ability := range []float64{-1, -0.5, 0, 0.5, 1} {
		correct := math.Round(float64(students/5) * sigmoid(easiness+slope*ability))
		p.add(binOf(float32(ability)), students/5, int32(correct))
	}
	c.Items[name] = &Item{Name: name, Skill: skill, Periods: []period{p}}
}

// addSkill adds 40 sound items, whose easiness is spread evenly over a range.
func addSkill(c *Counts, skill string, from, to float64) {
	for k := range 40 {
		addItem(c, fmt.Sprint(skill, k), skill, 100, from+(to-from)*float64(k)/39, 1)
	}
}

func TestAnalyze_FlagsItemWithNoCorrectAnswersAmongHardItems(t *testing.T) {
	t.Parallel()
	c := &Counts{Items: map[string]*Item{}}
	addSkill(c, "proofs", -3.5, 3)
	addItem(c, "many", "proofs", 50, math.Inf(-1), 1)
	addItem(c, "few", "proofs", 45, math.Inf(-1), 1)
	for _, f := range Analyze(c, nil) {
		if (f.Finding == wire.ItemWrongKey) != (f.Item == "many") {
			t.Errorf("item %s has the finding %q (%s); want a wrong key only for the item that none of 50 students passes", f.Item, f.Finding, f.Reason)
		}
	}
}

func TestAnalyze_ComparesItemWithOtherItemsOfItsSkill(t *testing.T) {
	t.Parallel()
	c := &Counts{Items: map[string]*Item{}}
	addSkill(c, "easy", 1.5, 3.5)
	addSkill(c, "middling", -0.5, 1.5)
	addSkill(c, "hard", -3, -1)
	addItem(c, "among easy items", "easy", 100, -3.6, 1)
	addItem(c, "among hard items", "hard", 100, -3.6, 1)
	all := Analyze(c, nil)
	for item, want := range map[string]string{"among easy items": wire.ItemWrongKey, "among hard items": ""} {
		if f := findingOn(all, item); f.Finding != want {
			t.Errorf("the item %s has the finding %q with the probability %.2f, want %q", item, f.Finding, f.WrongKey, want)
		}
	}
}

func TestAnalyze_ReportsASkillInWhichEveryKeyIsWrong(t *testing.T) {
	t.Parallel()
	c := &Counts{Items: map[string]*Item{}}
	for _, skill := range []string{"a", "b", "c", "d", "e", "f"} {
		addSkill(c, skill, -0.5, 2.5)
	}
	for k := range 15 {
		addItem(c, fmt.Sprint("broken", k), "broken", 40, math.Inf(-1), 1)
	}
	if f := findingOn(Analyze(c, nil), "broken0"); f.Finding != wire.ItemWrongKey && f.Finding != wire.ItemSuspect {
		t.Errorf("got the finding %q with the probability %.2f, want the item to be listed", f.Finding, f.WrongKey)
	}
}
