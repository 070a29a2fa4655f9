package demo

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestWithSharedHistory_SetsTheKeyOnlyWhereItIsNeeded(t *testing.T) {
	t.Parallel()
	deploy := jobfile.DefaultDeploy()
	tests := []struct {
		name  string
		level int
		spec  jobfile.Spec
		want  bool
	}{
		{"no course", wire.FeatureLevel, jobfile.Spec{Deploy: deploy}, true},
		{"course", wire.FeatureLevel, jobfile.Spec{Deploy: deploy, Course: "music"}, false},
		{"no deployment", wire.FeatureLevel, jobfile.Spec{}, false},
		{"earlier level", featurelevel.SharedHistories - 1, jobfile.Spec{Deploy: deploy}, false},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				if err := json.NewEncoder(w).Encode(wire.StatusReply{Level: test.level}); err != nil {
					t.Error(err)
				}
			}))
			defer server.Close()
			api := client.New([]string{server.URL}, client.Options{})
			defer api.Close()
			if got := withSharedHistory(t.Context(), api, test.spec).KeepHistory; got != test.want {
				t.Errorf("keep_history = %t, want %t", got, test.want)
			}
		})
	}
}
