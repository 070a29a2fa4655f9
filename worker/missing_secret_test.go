package worker

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestTask_IsRetriedIfItsWorkerLacksASecret(t *testing.T) {
	sealed := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	defer sealed.Close()
	t.Setenv("BAO_ADDR", sealed.URL)
	token := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(token, []byte("token"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("BAO_TOKEN_FILE", token)
	for name, test := range map[string]struct {
		key  string
		want wire.Cause
	}{
		"variable":        {"env:COHORT_TEST_UNSET", wire.CauseTask},
		"file":            {"file:/no/such/key", wire.CauseTask},
		"sealed Vault":    {"vault:secret/mask#key", wire.CauseTask},
		"not a reference": {"literal", wire.CauseFatal},
	} {
		t.Run(name, func(t *testing.T) {
			settings, err := json.Marshal(wire.ImportSettings{MaskKey: test.key})
			if err != nil {
				t.Fatal(err)
			}
			inSimulatedTime(t, func(t *testing.T, c *cluster) {
				n := startNode(t, c)
				defer closeNode(t, c, n)
				c.update(func() {
					c.assignments["job/import/0"] = wire.Assignment{
						Level: featurelevel.Newest,
						Task:  wire.Task{ID: "job/import/0", Status: wire.Running, Token: c.index + 1, Attempt: 1},
						Stage: wire.Stage{Job: "job", Name: "import", Kind: stagekind.Import, Run: jobfile.Batch, Settings: settings},
					}
				})
				c.await(t, "a result", func() bool { return len(c.results) == 1 })

				r := c.results[0]
				isRetried := test.want == wire.CauseTask
				if r.Cause != test.want {
					t.Errorf("the cause of %q is %s, want %s", r.Error, r.Cause, test.want)
				}
				if r.Suspect {
					t.Error("the worker is a suspect, want the failure not to count against it")
				}
				if r.LacksSecret != isRetried {
					t.Errorf("LacksSecret = %v, want %v", r.LacksSecret, isRetried)
				}
				if isRetried && !strings.Contains(r.Error, "worker "+n.cfg.ID) {
					t.Errorf("the error is %q, want it to name worker %s", r.Error, n.cfg.ID)
				}
			})
		})
	}
}
