package attempts

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
)

func listedAttempt(id string, skills ...string) wire.Attempt {
	list := wire.NewSkillList(skills...)
	return wire.Attempt{Student: "ann", ID: id, Skill: list.Combined(), Skills: list, Options: 4, FirstTry: true, Time: may2026}
}

func TestRecord_KeepsCombinedNameFromBeforeUpgrade(t *testing.T) {
	c := newClusterAt(t, "", featurelevel.StudentProgress-1)
	sent := listedAttempt("1", "b", "a")
	want := wire.Attempt{ID: "1", Skill: "a+b", Time: may2026}
	send := func(when string, corrects bool) {
		t.Helper()
		_, err := c.send(corrects, sent)
		check(t, err)
		if d := cmp.Diff([]Answer{answerOf(&want)}, c.answersIn(nil)); d != "" {
			t.Errorf("%s (-want +got):\n%s", when, d)
		}
	}
	stored := wire.Attempt{Student: "ann", ID: "1", Skill: "a+b", Time: may2026} // what that level's releases made of sent
	c.apply(wire.CmdAppendAttempts, wire.AppendAttempts{Attempts: []wire.Attempt{stored}})
	c.raise()
	send("resent", false)
	want.Options = 4
	want.FirstTry = true
	send("corrected", true)
}

func TestScope_GivesListedAnswerTheSkillOfTraining(t *testing.T) {
	c := newCluster(t, "")
	_, err := c.Record(t.Context(), NewScope("other", wire.CourseSettings{}), "ann", []wire.Attempt{listedAttempt("1", "9", "10")})
	check(t, err)
	cases := map[string]struct {
		multiSkill, known string
		isNew             bool
		want              string // empty if the scope excludes the answer
	}{
		"combination":    {lake.Combine, "9+10", true, "9+10"},
		"listed skill":   {lake.Combine, "9", true, "9+10"},
		"unknown":        {lake.Combine, "8", true, ""},
		"first":          {lake.First, "9+10", true, "10"},
		"repeat":         {lake.Repeat, "9", true, "10"},
		"stored version": {lake.First, "9+10", false, "9+10"},
	}
	compare := func(when string) {
		for name, test := range cases {
			manifest := wire.ModelManifest{Skills: []string{test.known}, MultiSkill: test.multiSkill, ConfirmsProgress: test.isNew}
			got := ""
			for _, a := range c.answersIn(NewScope("m", wire.CourseSettings{}).withManifest(&manifest, name)) {
				got += a.Skill
			}
			if got != test.want {
				t.Errorf("%s, %s: got %q, want %q", name, when, got, test.want)
			}
		}
	}
	compare("as sent")
	correction := listedAttempt("1", "10", "9")
	correction.Correct = true
	_, err = c.send(true, correction)
	check(t, err)
	compare("corrected")
}
