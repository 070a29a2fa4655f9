package jobfile

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestParseSpec_NullOverrideRemovesTheKey(t *testing.T) {
	t.Parallel()
	const start = "name: n\nkind: pipeline\nsource: {kind: lake, lake: {url: /logs}}\nregister: {model: m, promote: true}\n"
	for name, c := range map[string]struct{ file, set, want string }{
		"section":           {file: "deploy: {replicas: 3}", set: "deploy=null"},
		"empty section":     {file: "deploy:", set: "deploy=~"},
		"absent section":    {set: "deploy=null"},
		"in absent section": {set: "tune.trials=null"},
		"key":               {file: "train: {epochs: 3, lr: 0.5}", set: "train.epochs=null", want: "train: {lr: 0.5}"},
		"columns":           {file: "data: {columns: {student: pupil}}", set: "data.columns=null"},
		"beside short form": {file: "schedule: '@daily'", set: "schedule.zone=null", want: "schedule: '@daily'"},
		"short form":        {file: "schedule: '@daily'", set: "schedule.cron=null"},
		"anchor":            {file: "split: &a {seed: 9}\ntrain: *a", set: "split.seed=null", want: "train: {seed: 9}"},
		"alias":             {file: "split: &a {seed: 9}\ntrain: *a", set: "train.seed=null", want: "split: {seed: 9}"},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := ParseSpec("job.yaml", []byte(start+c.file), c.set)
			if err != nil {
				t.Fatal(err)
			}
			want, err := ParseSpec("job.yaml", []byte(start+c.want))
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestCheckKeys_AgreesWithNullOverrides(t *testing.T) {
	t.Parallel()
	const file = "name: n\nkind: import\ndata: {events: log.csv}\n"
	for key, isKnown := range map[string]bool{
		"deploy.replicas": true, "tune.space.train.lr.low": true, "deplyo": false, "tune.trails": false, "name.first": false,
		"stages.fit.exec.env": true, "stages.fit.settings.any": true, "stages.fit.exec.evn": false,
	} {
		_, overrideErr := ParseSpec("job.yaml", []byte(file), key+"=null")
		for _, err := range []error{overrideErr, CheckKeys([]string{key}, nil)} {
			if got := err == nil || !strings.Contains(err.Error(), "unknown key"); got != isKnown {
				t.Errorf("%s: error = %v, want the key to be known: %t", key, err, isKnown)
			}
		}
	}
}
