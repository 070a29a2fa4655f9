package jobview

import (
	"encoding/json"
	"testing"

	"cohort/coordinator/wire"
)

func TestAddQuarantined_ExtendsTheDataThatWasLeftOut(t *testing.T) {
	t.Parallel()
	const dataset = `{"left_out":[{"count":2,"what":"row","reason":"no skill"}],"skills":3}`
	for validation, want := range map[string]string{
		`{"quarantined": 0}`: dataset,
		`{"quarantined": 5}`: `{"left_out":[{"count":2,"what":"row","reason":"no skill"},` +
			`{"count":5,"what":"event","reason":"quarantined; see \"cohort job report j\""}],"skills":3}`,
	} {
		j := wire.JobView{Job: wire.Job{ID: "j"}}
		j.Result = map[string]json.RawMessage{"dataset": []byte(dataset), "validation": []byte(validation)}
		addQuarantined(&j)
		if got := string(j.Result["dataset"]); got != want {
			t.Errorf("dataset after %s = %s, want %s", validation, got, want)
		}
	}
}
