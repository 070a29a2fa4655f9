package monitor

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

func TestServeSkills_NamesSkillsOfModelWithoutTraffic(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	names, err := lake.WriteSkillNames(t.Context(), c.Blobs, lake.SkillNames{"k1": "Verbs"})
	c.check(err)
	text, err := json.Marshal(wire.ModelManifest{Extraction: names, Skills: []string{"k1"}})
	c.check(err)
	manifest, err := lake.Write(t.Context(), c.Blobs, text)
	c.check(err)
	c.restoreWith(map[string]any{
		"models":   wire.Model{Name: "latin", Versions: 1},
		"versions": wire.ModelVersion{Model: "latin", Version: 1, Weights: c.weights(), Manifest: manifest},
	})
	reply, err := c.serveSkills(httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/skills?model=latin", nil))
	c.check(err)
	if got := reply.Names["k1"]; got != "Verbs" {
		t.Errorf("name of k1 = %q, want Verbs", got)
	}
}
