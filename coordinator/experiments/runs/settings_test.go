package runs

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

func settingsOfFile(text string, result wire.RawResult) Settings {
	return SettingsOf(&wire.Job{Spec: "name: a\ndata: {events: e.csv}\n" + text}, result.Decode())
}

func TestSettingsOf_ReportsEffectiveValues(t *testing.T) {
	const rekt = "model: {kind: rekt}\n"
	for _, c := range []struct{ file, key, want string }{
		{"", "model.kind", "dkt"},
		{"", "model.inputs", None},
		{"", "train.lazy", "false"},
		{"", "cross_validate.folds", "0"},
		{"", "model.forgetting", "<nil>"},
		{"", "train.lr", "0.001"},
		{"model: {embed: direct}", "model.embed", "direct"},
		{"split: {by: time, test: 7d}", "split.test", "7d"},
		{"", "source.postgres.key", "<nil>"},
		{"", "schedule.zone", "<nil>"},
		{"pool: red", "pool", "<nil>"},
		{"kind: pipeline\nschedule: {cron: '0 3 * * *'}", "schedule.zone", "UTC"},
		{rekt, "model.layers", "<nil>"},
		{rekt, "train.lr", "0.02"},
		{rekt, "train.batch", Auto},
		{rekt + "train: {length: adaptive}", "train.epochs", Auto},
	} {
		s := settingsOfFile(c.file, map[string]json.RawMessage{"learning_rate": []byte("0.02")})
		if got := fmt.Sprint(s.Effective[c.key]); got != c.want {
			t.Errorf("%q: got %s = %s, want %s", c.file, c.key, got, c.want)
		}
	}
}

func TestSettingsOf_EquatesWrittenAndOmittedDefaults(t *testing.T) {
	written := settingsOfFile("model: {kind: dkt, engine: kernels}\nsplit: {by: student}\nfeatures: {recent: 10, gap: 30m}\n"+
		"mask: {key: public}", nil)
	omitted := settingsOfFile("", nil)
	if diff := cmp.Diff(written.Effective, omitted.Effective); diff != "" {
		t.Error(diff)
	}
}

func TestSettingsOf_OmitsPool(t *testing.T) {
	pooled := settingsOfFile("pool: red", nil)
	plain := settingsOfFile("", nil)
	if diff := cmp.Diff(plain.Effective, pooled.Effective); diff != "" {
		t.Errorf("settings (-without a pool +with a pool):\n%s", diff)
	}
}

func TestSettingsOf_ReportsTheEpochsThatTrainingChose(t *testing.T) {
	result := map[string]json.RawMessage{"epochs": []byte("9")}
	for train, want := range map[string]string{"{length: scaled}": "9", "{epochs: 20}": "20"} {
		s := settingsOfFile("model: {kind: rekt}\ntrain: "+train, result)
		if got := fmt.Sprint(s.Effective["train.epochs"]); got != want {
			t.Errorf("train: %s: got train.epochs = %s, want %s", train, got, want)
		}
	}
}
