package expand_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func lakeFile(name, id string) string {
	const file = "name: %s\nkind: features\nschedule: '@yearly'\nsource: {kind: lake, lake: {url: /logs}}\n" +
		"data: {columns: {student: email, id: %q}}\n"
	return fmt.Sprintf(file, name, id)
}

func TestCheckUnmaskedStudent_RefusesTheStudentsColumn(t *testing.T) {
	h := schedulertest.NewTraffic(t, 1)
	for name, c := range map[string]struct {
		file        string
		run         expand.Run
		wantRefusal bool
	}{
		"joined":           {file: lakeFile("new", "email + problem_id"), wantRefusal: true},
		"another spelling": {file: lakeFile("new", "problem_id + E-Mail"), wantRefusal: true},
		"other columns":    {file: lakeFile("new", "problem_id + order_id")},
		"a certified job":  {file: lakeFile("new", "email + problem_id"), run: expand.Run{Reproduces: true}},
	} {
		t.Run(name, func(t *testing.T) {
			c.run.Level = wire.FeatureLevel
			c.run.State = h.Store.Read()
			err := expand.CheckUnmaskedStudent(mustExpand(t, c.file, c.run), c.run)
			if got := err != nil; got != c.wantRefusal {
				t.Errorf("error = %v, want a refusal: %t", err, c.wantRefusal)
			}
		})
	}
}

func TestCheckUnmaskedStudent_ChecksEveryStoredField(t *testing.T) {
	run := expand.Run{Level: wire.FeatureLevel, State: schedulertest.NewCluster(t).Store.Read()}
	for columns, wantKey := range map[string]string{
		"student: email, item: email + question":           "item",
		"student: email, skill: email + topic":             "skill",
		"student: email, skill_name: email + title":        "skill_name",
		"student: email, together: quiz + email":           "together",
		"student: class + seat, skill: seat + class + kc":  "skill",
		"student: name + $row, id: name + question":        "id",
		"student: class + seat, skill: class + topic":      "",
		"student: class + seat, skill: class, item: seat":  "",
		"student: $file + $row, item: $file + question_id": "",
	} {
		t.Run(columns, func(t *testing.T) {
			file := "name: new\nkind: features\nsource: {kind: lake, lake: {url: /logs}}\ndata: {columns: {" + columns + "}}\n"
			err := expand.CheckUnmaskedStudent(mustExpand(t, file, run), run)
			if wantKey == "" && err != nil {
				t.Errorf("error = %v, want none", err)
			}
			if wantKey != "" && !strings.Contains(fmt.Sprint(err), "data.columns."+wantKey+",") {
				t.Errorf("error = %v, want a refusal that names data.columns.%s", err, wantKey)
			}
		})
	}
}

func TestCheckUnmaskedStudent_AcceptsEveryPreset(t *testing.T) {
	run := expand.Run{Level: wire.FeatureLevel, State: schedulertest.NewCluster(t).Store.Read()}
	for _, name := range jobfile.Presets() {
		file := "name: new\nkind: import\ndata: {events: log.csv, preset: " + name + "}\n"
		if err := expand.CheckUnmaskedStudent(mustExpand(t, file, run), run); err != nil {
			t.Errorf("the preset %s is refused: %v", name, err)
		}
	}
}

func certifiedFile() string {
	return "name: p\nkind: pipeline\ndata: {events: sha256:" + strings.Repeat("a", 64) + "}\n"
}

func TestSubmit_PassesTheCertifiedRulesToTheExtraction(t *testing.T) {
	const level = featurelevel.Newest
	for name, c := range map[string]struct {
		run       expand.Run
		wantLevel int
	}{
		"certified level": {run: expand.Run{Level: level, Reproduces: true, ReadingLevel: level}, wantLevel: level},
		"old certificate": {run: expand.Run{Level: level, Reproduces: true}, wantLevel: featurelevel.StrictReading},
		"ordinary job":    {run: expand.Run{Level: level, ReadingLevel: level}},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := expand.Submit(certifiedFile(), c.run)
			if err != nil {
				t.Fatal(err)
			}
			var set wire.ExtractSettings
			if err := json.Unmarshal(s.Stages[0].Settings, &set); err != nil {
				t.Fatal(err)
			}
			if want := stagekind.VersionAt(stagekind.Extract, c.wantLevel); set.CertifiedRules != want {
				t.Errorf("certified rules = %d, want %d", set.CertifiedRules, want)
			}
		})
	}
}

func TestSubmit_RefusesAnUnknownReadingLevel(t *testing.T) {
	for _, level := range []int{-1, wire.FeatureLevel + 1} {
		_, err := expand.Submit(certifiedFile(), expand.Run{Level: wire.FeatureLevel, Reproduces: true, ReadingLevel: level})
		if !strings.Contains(fmt.Sprint(err), "reading_level") {
			t.Errorf("level %d: error = %v, want a refusal that names reading_level", level, err)
		}
	}
}
