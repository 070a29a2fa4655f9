package state_test

import (
	"encoding/json"
	"strings"
	"testing"

	"cohort/coordinator/cluster/explain"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// newCourseFleet registers one version of each model. The map's values are the courses.
func newCourseFleet(t *testing.T, level int, courses map[string]string) *fleet {
	t.Helper()
	f := newFleet(t, level)
	for model, course := range courses {
		stages := f.lifeOf(model)
		var evaluate wire.EvaluateSettings
		if err := json.Unmarshal(stages[0].Settings, &evaluate); err != nil {
			t.Fatal(err)
		}
		evaluate.Name = model
		stages[0].Settings = settingsOf(t, evaluate)
		stages[0].Inputs["production"] = "@" + model
		stages[1].Settings = settingsOf(t, wire.RegisterSettings{
			Name: model, Evaluation: "evaluate", CourseSettings: wire.CourseSettings{Course: course},
		})
		f.submit(model, stages...)
		f.report(model, "evaluate", wire.TaskResult{Evaluation: f.found(model, model)})
		version := signed(model)
		version.Model = model
		f.report(model, "register", wire.TaskResult{Version: version})
	}
	return f
}

// play runs steps such as "deploy latin", which are separated by commas.
func (f *fleet) play(steps string) {
	f.t.Helper()
	for step := range strings.SplitSeq(steps, ", ") {
		verb, model, _ := strings.Cut(step, " ")
		switch verb {
		case "deploy":
			f.deploy(model)
		case "stop":
			f.stop(model)
		case "start", "choose":
			f.start(model, 1, verb == "choose")
		case "fail":
			f.must(wire.CmdStopDeployment, wire.StopDeployment{Model: model, Version: 1})
		case "delete":
			f.must(wire.CmdDeleteVersion, wire.DeleteVersion{Model: model, All: true})
		default:
			f.t.Fatalf("unknown step %q", step)
		}
	}
}

func TestDefaultModel_StaysInItsCourseWhileStopped(t *testing.T) {
	const both = "deploy latin, deploy music, "
	tests := []struct{ name, steps, want string }{
		{"stopped", both + "stop latin", "latin"},
		{"restarting", both + "stop latin, start latin", "latin"},
		{"restarted", both + "stop latin, deploy latin", "latin"},
		{"stopped while restarting", both + "stop latin, start latin, stop latin", "latin"},
		{"all stopped", both + "stop latin, stop music", "latin"},
		{"other model restarts first", both + "stop latin, stop music, deploy music", "latin"},
		{"other model stops and restarts first", both + "stop music, stop latin, deploy music", "latin"},
		{"all restarted", both + "stop music, stop latin, deploy music, deploy latin", "latin"},
		{"later model becomes the successor", both + "stop latin, deploy chess, stop music", "latin"},
		{"chosen default fails to restart", both + "choose latin, choose music, stop music, start music, fail music, deploy chess", "music"},
		{"other default chosen", both + "stop latin, choose music", "music"},
		{"restart after another default was chosen", both + "stop latin, choose music, deploy latin", "music"},
		{"versions deleted", both + "stop latin, delete latin", "music"},
		{"other model stopped", both + "stop music", "latin"},
		{"successor in the same course", "deploy latin, deploy latin2, stop latin", "latin2"},
		{"restart after a successor in the same course", "deploy latin, deploy latin2, stop latin, deploy latin", "latin2"},
		{"replaced", "deploy latin, stop latin, deploy music", "music"},
		{"replacement undone", "deploy latin, stop latin, deploy music, stop music, deploy latin", "latin"},
	}
	courses := map[string]string{"latin": "latin", "latin2": "latin", "music": "", "chess": "chess"}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			f := newCourseFleet(t, wire.FeatureLevel, courses)
			f.play(test.steps)
			v := f.s.Read()
			if got := v.DefaultModel(nil); got != test.want {
				t.Fatalf("default model = %q, want %q", got, test.want)
			}
			d, _ := v.Deployment(nil, test.want)
			if !explain.DeploymentView(v, nil, d).Default {
				t.Errorf("the view of %s does not show it as the default", test.want)
			}
		})
	}
}

func TestDefaultModel_IsNotKeptBelowItsFeatureLevel(t *testing.T) {
	f := newCourseFleet(t, featurelevel.StoppedDefaults-1, map[string]string{"latin": "latin", "music": ""})
	f.play("deploy latin, deploy music, stop latin")
	if got := f.s.Read().DefaultModel(nil); got != "music" {
		t.Errorf("default model = %q, want music", got)
	}
	if strings.Contains(snapshotOf(t, f.s), "stop_index") {
		t.Error("the snapshot has stop_index, which the previous release does not store")
	}
}

func TestSharedAttempts_AreRecordedByModel(t *testing.T) {
	f := newCourseFleet(t, featurelevel.SharedHistories-1, map[string]string{"early": "", "late": "", "idle": "", "latin": "latin"})
	send := func(model, course string) {
		a := wire.Attempt{ID: model, Student: "ann", Skill: "k", Model: model, Course: course}
		f.must(wire.CmdAppendAttempts, wire.AppendAttempts{Attempts: []wire.Attempt{a}})
	}
	check := func(when, want string) {
		t.Helper()
		var marked []string
		for _, m := range f.s.Read().Models(nil) {
			if m.HasSharedAttempts {
				marked = append(marked, m.Name)
			}
		}
		if got := strings.Join(marked, " "); got != want {
			t.Errorf("%s: models with shared attempts = %q, want %q", when, got, want)
		}
	}
	f.play("deploy early, deploy latin, stop early")
	send("early", "")
	check("before the upgrade", "")
	f.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.SharedHistories})
	check("after the upgrade", "early")
	send("late", "")
	send("latin", "latin")
	check("after new attempts", "early late")
}
