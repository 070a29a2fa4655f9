package systemtest

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"cohort/cli/node"
	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
)

const keylessJob = `{name: nightly, kind: features, schedule: "@yearly", source: {kind: lake, lake: {url: /logs}}}`

func startMaskCluster(t *testing.T, config node.Config) *node.Cluster {
	t.Helper()
	config.Workers = 1
	config.DataDir = t.TempDir()
	config.Logger = slog.New(slog.DiscardHandler)
	cluster, err := node.Start(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cluster.Close() })
	if err := cluster.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	return cluster
}

func TestMaskKey_IsStoredInAScheduleThatStaysUnchanged(t *testing.T) {
	t.Parallel()
	const reference = "file:/etc/school.key"
	cluster := startMaskCluster(t, node.Config{MaskReference: reference, MaskKey: []byte("k")})
	env := []string{"COHORT_ADDR=" + cluster.URL()}
	file := write(t, "job.yaml", keylessJob)
	for _, args := range [][]string{{"apply", file}, {"apply", "--dry-run", file}} { // a dry run fails if it finds a change
		if o := cohort(t, "", env, args...); o.code != 0 || strings.Contains(o.err, "warning") {
			t.Errorf("%v: got %+v, want success without a warning", args, o)
		}
	}
	if o := cohort(t, "", env, "schedule", "show", "nightly"); !strings.Contains(o.out, reference) {
		t.Errorf("got %+v, want the reference %s", o, reference)
	}
}

func TestMaskKey_IsRequiredWithTLS(t *testing.T) {
	t.Parallel()
	api := startMaskCluster(t, node.Config{TLS: true}).Client("test")
	defer api.Close()
	_, err := api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: keylessJob})
	if !strings.Contains(fmt.Sprint(err), "MASK_KEY") {
		t.Errorf("error = %v, want a refusal that names MASK_KEY", err)
	}
	public := strings.Replace(keylessJob, "kind: features", "kind: features, mask: {key: public}", 1)
	if reply, err := api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: public}); err != nil || reply.Warning != "" {
		t.Errorf("got %+v, %v; want a schedule without a warning", reply, err)
	}
}

func TestMaskKey_OfClientsDefaultsToTheVariable(t *testing.T) {
	t.Parallel()
	const key = "a district's key"
	env := []string{"MASK_KEY=" + key}
	_, secretSet, secret := featureFake(t, key)
	_, publicSet, public := featureFake(t, mask.DefaultKey)
	for name, c := range map[string]struct {
		env, args []string
		want      string
		warns     bool
	}{
		"mask":              {env: env, args: []string{"student", "mask", "ann"}, want: secret},
		"mask, public":      {env: env, args: []string{"student", "mask", "ann", "--key", "public"}, want: public},
		"mask, no variable": {args: []string{"student", "mask", "ann"}, want: public, warns: true},
		"get":               {env: env, args: []string{"feature", "get", "ann", "--addr", secretSet}, want: secret},
		"get, a masked ID":  {env: env, args: []string{"feature", "get", secret, "--addr", secretSet}, want: secret},
		"get, public":       {env: env, args: []string{"feature", "get", "ann", "--key", "public", "--addr", publicSet}, want: public},
		"get, a public set": {env: env, args: []string{"feature", "get", "ann", "--addr", publicSet}, want: public, warns: true},
		"get, no variable":  {args: []string{"feature", "get", "ann", "--addr", publicSet}, want: public, warns: true},
	} {
		o := cohort(t, "", c.env, c.args...)
		if !strings.Contains(o.out, c.want) {
			t.Errorf("%s: got %+v, want the student %s", name, o, c.want)
		}
		if got := strings.Contains(o.err, "warning"); got != c.warns {
			t.Errorf("%s: stderr = %q, want a warning: %t", name, o.err, c.warns)
		}
	}
}
