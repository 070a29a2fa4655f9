package stage

import (
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestPromote_SucceedsIfPostponed(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		stage   wire.ModelStage
		starter bool
		want    string
	}{
		"candidate":  {want: `{"promoted":false,"version":2,"why":"a rollout","postponed":true}`},
		"production": {stage: wire.Production, want: `{"promoted":true,"version":2,"why":"it is already in production"}`},
		"starter":    {starter: true, want: `{"warnings":["the new starter is not promoted: a rollout"]}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newStageRunner(t)
			manifest := b.put("{}")
			b.env.Registry = &fakeRegistry{
				versions: []wire.ModelVersion{{Version: 2, Manifest: manifest, Stage: c.stage}},
				out:      wire.Outcome{Code: wire.CodePostponed, Error: "a rollout"},
			}
			r, err := b.run(stagekind.Promote, wire.PromoteSettings{Name: "m", Starter: c.starter}, map[string]string{"manifest": manifest})
			if err != nil {
				t.Fatal(err)
			}
			if got := string(r.Result); got != c.want {
				t.Errorf("result = %s, want %s", got, c.want)
			}
		})
	}
}

func TestPromote_SucceedsIfALaterRunHasReleased(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		starter bool
		want    string
	}{
		"candidate": {want: `{"promoted":false,"version":4,"why":"a later run","older_run":true}`},
		"starter":   {starter: true, want: `{"warnings":["the new starter is not promoted: a later run"]}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newStageRunner(t)
			manifest := b.put("{}")
			b.env.Registry = &fakeRegistry{
				versions: []wire.ModelVersion{{Version: 4, Manifest: manifest}},
				out:      wire.Outcome{Code: wire.CodeOlderRun, Error: "a later run"},
			}
			r, err := b.run(stagekind.Promote, wire.PromoteSettings{Name: "m", Starter: c.starter}, map[string]string{"manifest": manifest})
			if err != nil {
				t.Fatal(err)
			}
			if got := string(r.Result); got != c.want {
				t.Errorf("result = %s, want %s", got, c.want)
			}
		})
	}
}
