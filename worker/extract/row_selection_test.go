package extract

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/settings"
)

func TestExtract_FiltersHistoryAndAttemptLog(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	l := &attemptLog{t: t, blobs: b.env.Blobs}
	b.env.Attempts = l.seal
	l.add("cy", "kept", "add", true)
	l.add("cy", "dropped", "broken", true)
	l.add("cy", "combined", "add+broken", true)
	s := wire.ExtractSettings{Source: jobfile.SourceSpec{Kind: settings.Attempts}}
	s.File, s.Columns = "old.csv", settings.Columns{Student: "user", Skill: "topic", Correct: settings.Correct{Column: "ok"}, Time: "at", ID: "id", Elapsed: "ms"}
	s.Filter = []jobfile.FilterSpec{{Column: "role", Keep: []string{"student"}}, {Column: "topic", Drop: []string{"broken"}}}
	history := b.put("user,topic,ok,at,id,ms,role\nann,add,1,1,old,5,student\nann,broken,1,2,x,5,student\nbob,add,1,3,y,5,staff\n")
	b.env.Commit = func(_ context.Context, plan string) (string, bool, error) { return plan, false, nil }
	r, err := b.run(stagekind.Extract, s, map[string]string{"events": history})
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(map[string]int{"old": 1, "kept": 1}, b.ids(r.Outputs["dataset"])); d != "" {
		t.Error(d)
	}
}

func TestExtract_WarnsOfVoidingInLaterIncrement(t *testing.T) {
	t.Parallel()
	b, dir := newStageRunner(t), t.TempDir()
	s := wire.ExtractSettings{Source: jobfile.SourceSpec{Kind: "lake", Lake: jobfile.LakeSpec{URL: dir}}}
	s.Columns = settings.Columns{Student: "actor.mbox", Skill: "object.id", Correct: settings.Correct{Column: "result.success"}, Time: "at"}
	row := func(id, verb, object string) string {
		return fmt.Sprintf(`{"id":%q,"actor":{"mbox":"m"},"verb":{"id":"x/verbs/%s"},"object":{"id":%q},"result":{"success":true},"at":1}`+"\n", id, verb, object)
	}
	base, last := "", ""
	for day, text := range []string{row("a", "answered", "q1") + row("b", "answered", "q2") + row("v", "voided", "b"), row("w", "voided", "a")} {
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(day, ".jsonl")), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		r, plan, err := b.extractDir(s, base, last, "")
		if err != nil {
			t.Fatal(err)
		}
		if warns := strings.Contains(string(r.Result), "--from extract"); r.Dataset.Events != 1 || warns != (day == 1) {
			t.Errorf("day %d: got %s, want one event, and a warning on day 1", day, r.Result)
		}
		base, last = r.Outputs["extraction"], plan
	}
}

func TestExtract_FilterAppliesToAttemptsInAnySpellingOfItsColumn(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		history string
		want    map[string]int
	}{
		"one column":  {"user,Topic Name,ok,at,id,ms\nann,add,1,1,old,5\n", map[string]int{"old": 1, "kept": 1}},
		"two columns": {"user,Topic Name,ok,at,id,ms,topic_name\nann,add,1,1,old,5,x\n", map[string]int{"old": 1, "kept": 1, "dropped": 1}},
	} {
		b := newStageRunner(t)
		l := &attemptLog{t: t, blobs: b.env.Blobs}
		b.env.Attempts = l.seal
		l.add("cy", "kept", "add", true)
		l.add("cy", "dropped", "broken", true)
		s := wire.ExtractSettings{Source: jobfile.SourceSpec{Kind: settings.Attempts}}
		s.File = "old.csv"
		s.Columns = settings.Columns{Student: "user", Skill: "Topic Name", Correct: settings.Correct{Column: "ok"}, Time: "at", ID: "id", Elapsed: "ms"}
		s.Filter = []jobfile.FilterSpec{{Column: "topic_name", Drop: []string{"broken"}}}
		b.env.Commit = func(_ context.Context, plan string) (string, bool, error) { return plan, false, nil }
		r, err := b.run(stagekind.Extract, s, map[string]string{"events": b.put(c.history)})
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(c.want, b.ids(r.Outputs["dataset"])); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
		if warns := strings.Contains(string(r.Result), "no row has"); warns != (c.want["dropped"] == 1) {
			t.Errorf("%s: got %s, want a warning only if the filter matches neither the file nor an attempt", name, r.Result)
		}
	}
}

func TestImport_WarnsOfEachFilterValueThatMatchesNoRow(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	events := b.put("user,topic,ok,at,role\nann,add;mul,1,1,pupil\nann,div,0,2,pupil\nbob,add,1,3,staff\ncy,div,1,4,tutor\n")
	for _, c := range []struct {
		filter jobfile.FilterSpec
		want   string
	}{
		{jobfile.FilterSpec{Column: "role", Drop: []string{"staff", "tuter"}}, `no row has \"tuter\"`},
		{jobfile.FilterSpec{Column: "role", Drop: []string{"staff", "tutor", ""}}, ""},
		{jobfile.FilterSpec{Column: "topic", Drop: []string{"add", "mul"}}, ""},
		{jobfile.FilterSpec{Column: "user", Drop: []string{"bob", "cyril"}}, "no row has 1 of the students"},
	} {
		s := wire.ImportSettings{Name: "n", File: "log.csv", Filter: []jobfile.FilterSpec{c.filter}}
		s.Columns = settings.Columns{Student: "user", Skill: "topic", Correct: settings.Correct{Column: "ok"}, Time: "at", SkillSeparator: ";"}
		r, err := b.run(stagekind.Import, s, map[string]string{"events": events})
		got := string(r.Result)
		if err != nil || !strings.Contains(got, c.want) || strings.Contains(got, "no row has") != (c.want != "") {
			t.Errorf("%+v: got %s and error %v, want the warning %q", c.filter, got, err, c.want)
		}
	}
}
