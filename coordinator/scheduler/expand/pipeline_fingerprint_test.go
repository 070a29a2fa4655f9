package expand_test

import (
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func registeredFacts(t *testing.T, file string, level int) *wire.RunFacts {
	t.Helper()
	s, err := expand.Submit(file, expand.Run{Level: level})
	if err != nil {
		t.Fatal(err)
	}
	return s.Stages[slices.IndexFunc(s.Stages, func(s wire.Stage) bool { return s.Name == "register" })].Facts
}

func TestFingerprint_CoversOnlyTheSettingsThatShapeAModel(t *testing.T) {
	const file = "name: weekly\nkind: pipeline\nregister: {model: m, promote: true}\n" + yearly
	upload := func(digit string) string { return "'sha256:" + strings.Repeat(digit, 64) + "'" }
	data := func(keys string) string { return "data: {events: " + upload("a") + ", " + keys + "}\n" }
	folds := func(digit string) string {
		return "split: {file: " + upload(digit) + ", column: fold, test: 1, valid: 2}\n"
	}
	lookup := func(digit string) string {
		return data("lookup: {file: " + upload(digit) + ", on: problem_id, take: [skill_id]}")
	}
	plain := data("")
	for name, c := range map[string]struct {
		a, b    string
		differs bool
	}{
		"model":      {plain, plain + "model: {dropout: 0.05}", true},
		"train":      {plain, plain + "train: {seed: 7}", true},
		"tune":       {plain, plain + "tune: {trials: 2, space: {model.dropout: {values: [0.1, 0.3]}}}", true},
		"split":      {plain, plain + "split: {by: time, test: 7d}", true},
		"mastered":   {plain + "model: {kind: rekt}", plain + "model: {kind: rekt}\nmastered: {right: 0.85}", true},
		"columns":    {plain, data("columns: {skill: kc}"), true},
		"hardware":   {plain, plain + "pool: gpu\ntrain: {gpu: none, kernels: portable, workers: {min: 2, max: 4}}", false},
		"operations": {plain, plain + "fresh: true\npriority: 3\ngates: {auc: 0.6}\ndeploy: {replicas: 3}", false},
		"log":        {plain, "data: {events: " + upload("b") + ", events_name: monday.csv}", false},
		"folds":      {plain + folds("c"), plain + folds("d"), false},
		"lookup":     {lookup("c"), lookup("d"), false},
		"filter":     {plain, data("filter: [{column: user_id, drop: [test-1]}]"), false},
		"exclusions": {plain, data("exclude: [{item: q1, until: '2026-01-01T00:00:00Z'}]"), false},
	} {
		t.Run(name, func(t *testing.T) {
			a := registeredFacts(t, file+c.a, wire.FeatureLevel).Fingerprint
			b := registeredFacts(t, file+c.b, wire.FeatureLevel).Fingerprint
			if got := a != b; got != c.differs {
				t.Errorf("fingerprints = %q and %q, want them to differ: %t", a, b, c.differs)
			}
		})
	}

	scheduled := registeredFacts(t, file+plain, wire.FeatureLevel)
	for _, omitted := range []string{yearly, ", promote: true"} {
		got := registeredFacts(t, strings.Replace(file, omitted, "", 1)+plain, wire.FeatureLevel)
		if got.Scheduled || !scheduled.Scheduled || got.Fingerprint != scheduled.Fingerprint {
			t.Errorf("facts without %q = %+v, want the fingerprint of %+v, but unscheduled", omitted, got, scheduled)
		}
	}
	if got := registeredFacts(t, file+plain, featurelevel.HeldSettings-1); got.Fingerprint != "" || got.Scheduled {
		t.Errorf("facts during an upgrade = %+v, want no fingerprint", got)
	}
}
