package expand_test

import (
	"testing"

	"cohort/coordinator/scheduler/expand"
	"cohort/dataplane/featurelevel"
)

func TestSubmit_ChecksAcceptNewer(t *testing.T) {
	const file = "name: p\nkind: pipeline\nsource: {kind: attempts}\nregister: {model: m}\ngates: "
	for _, c := range []struct {
		gates string
		valid bool
	}{
		{"{accept_newer: true}", true},
		{"{accept_newer: true, auc: 0, accuracy: 0, improvement: 0, fold_spread: 0, quality: false}", false},
	} {
		if _, err := expand.Submit(file+c.gates, expand.Run{Level: featurelevel.Newest}); (err == nil) != c.valid {
			t.Errorf("%+v: got the error %v", c, err)
		}
	}
}
