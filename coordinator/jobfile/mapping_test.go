package jobfile

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/settings"
)

func TestParseMapping_AssumesNoColumns(t *testing.T) {
	correct := map[string]any{"column": "given", "equals": "key", "wrong": ""}
	got, err := ParseMapping(map[string]any{"student": "who", "skill": "topic", "correct": correct, "skill_separator": ";"}, "")
	if err != nil {
		t.Fatalf("ParseMapping failed: %v", err)
	}
	want := DataSpec{MultiSkill: "combine", Columns: Columns{
		Student: "who", Skill: "topic", Time: "$row", SkillSeparator: ";",
		Correct: settings.Correct{Column: "given", Equals: "key", EmptyIsWrong: true},
	}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the mapping differs (-want +got):\n%s", diff)
	}
	if _, err := ParseMapping(map[string]any{"skill": "topic", "correct": "ok"}, ""); err == nil {
		t.Error("ParseMapping accepted a mapping without a student, want an error")
	}
}
