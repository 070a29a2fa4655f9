package expand_test

import (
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
		"joined":             {file: lakeFile("new", "email + problem_id"), wantRefusal: true},
		"another spelling":   {file: lakeFile("new", "problem_id + E-Mail"), wantRefusal: true},
		"other columns":      {file: lakeFile("new", "problem_id + order_id")},
		"an earlier reading": {file: lakeFile("new", "email + problem_id"), run: expand.Run{EarlierReading: true}},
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

func TestEarlierReading_KeepsTheEarlierVersionOfTheExtraction(t *testing.T) {
	for isEarlier, level := range map[bool]int{true: featurelevel.StrictReading - 1, false: wire.FeatureLevel} {
		extract := mustExpand(t, lakeFile("p", "id"), expand.Run{EarlierReading: isEarlier}).Stages[0]
		if want := stagekind.VersionAt(stagekind.Extract, level); extract.Version != want {
			t.Errorf("EarlierReading = %t: version = %d, want %d", isEarlier, extract.Version, want)
		}
	}
}
