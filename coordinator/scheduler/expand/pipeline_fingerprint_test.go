package expand_test

import (
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func fingerprintOf(t *testing.T, file string, level int) string {
	t.Helper()
	s, err := expand.Submit(file, expand.Run{Level: level})
	if err != nil {
		t.Fatal(err)
	}
	return s.Stages[slices.IndexFunc(s.Stages, func(s wire.Stage) bool { return s.Name == "register" })].Facts.Fingerprint
}

func TestFingerprint_CoversOnlyTheSettingsThatShapeAModel(t *testing.T) {
	const file = "name: weekly\nkind: pipeline\nregister: {model: m, promote: true}\n" + yearly
	upload := func(digit string) string { return "'sha256:" + strings.Repeat(digit, 64) + "'" }
	data := func(keys string) string { return "data: {events: " + upload("a") + ", " + keys + "}\n" }
	folds := func(digit string) string {
		return "split: {file: " + upload(digit) + ", column: fold, test: 1, valid: 2}\n"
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
		"exclusions": {plain, data("exclude: [{item: q1, until: '2026-01-01T00:00:00Z'}]"), false},
	} {
		t.Run(name, func(t *testing.T) {
			a := fingerprintOf(t, file+c.a, wire.FeatureLevel)
			b := fingerprintOf(t, file+c.b, wire.FeatureLevel)
			if got := a != b; got != c.differs {
				t.Errorf("fingerprints = %q and %q, want them to differ: %t", a, b, c.differs)
			}
		})
	}

	for _, omitted := range []string{yearly, ", promote: true"} {
		if got := fingerprintOf(t, strings.Replace(file, omitted, "", 1)+plain, wire.FeatureLevel); got != wire.NoFingerprint {
			t.Errorf("fingerprint without %q = %q, want %q", omitted, got, wire.NoFingerprint)
		}
	}
	if got := fingerprintOf(t, file+plain, featurelevel.HeldSettings-1); got != "" {
		t.Errorf("fingerprint during an upgrade = %q, want it absent", got)
	}
}
