package gateway

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

func TestHistoryPage_ShowsWhatTheClientSentAndCorrected(t *testing.T) {
	o := newFakeCluster(t, t.TempDir())
	c := client.New([]string{o.server.URL}, client.Options{})
	list := wire.NewSkillList(strings.Repeat("z", maxName), "x+y")
	_, err := c.SendAttempts(t.Context(), "", "ann", []wire.Attempt{
		{ID: "list", Skills: list, Options: 2, FirstTry: true, Time: morning},
		{ID: "single", Skills: wire.NewSkillList("x+y"), Time: morning + pause},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := o.Attempts.Seal(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, a := range []wire.Attempt{
		{ID: "list", Skill: list.Combined(), Skills: list, Correct: true},
		{ID: "single", Skill: "x+y", Options: 255},
	} {
		if _, err := c.CorrectAttempt(t.Context(), "", "ann", a); err != nil {
			t.Fatal(err)
		}
	}
	want := []wire.StudentAnswer{
		{At: 1, ID: "single", Skill: "x+y", Options: 255, Time: morning + pause},
		{ID: "list", Skill: list.Combined(), Skills: list, Options: 2, FirstTry: true, Correct: true, Time: morning},
	}
	if d := cmp.Diff(want, readAs[wire.StudentView](t, o, "/v1/students/ann").History); d != "" {
		t.Errorf("history (-want +got):\n%s", d)
	}
}

func TestParseSkills_LimitsTotalLength(t *testing.T) {
	var names []string
	for k := range 6 {
		names = append(names, fmt.Sprintf("%0204d", k))
	}
	if combined, _, err := parseSkills("", names[:5]); err != nil || len(combined) != maxSkillList {
		t.Errorf("got %d bytes and error %v, want %d bytes", len(combined), err, maxSkillList)
	}
	if _, _, err := parseSkills("", names); err == nil {
		t.Error("a list above the limit was accepted")
	}
}
