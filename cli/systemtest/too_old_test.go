package systemtest

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"cohort/coordinator/ops/backup"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// wantTooOld checks that a command says once that the binary is too old, and does not blame the data.
func wantTooOld(t *testing.T, o outcome, code int) {
	t.Helper()
	if o.code != code || strings.Count(o.err, featurelevel.ErrTooOld.Error()) != 1 {
		t.Errorf("got %+v, want the exit code %d and %q once", o, code, featurelevel.ErrTooOld)
	}
	for _, blame := range []string{"corrupt", "damaged", "does not match", "bad snapshot"} {
		if strings.Contains(o.out+o.err, blame) {
			t.Errorf("got %+v, want no %q", o, blame)
		}
	}
}

func TestTooOld_WarnsOfNewerCluster(t *testing.T) {
	t.Parallel()
	cluster, err := url.Parse(startCluster(t, 1).URL())
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(cluster)
	proxy.ModifyResponse = func(r *http.Response) error {
		level, _ := strconv.Atoi(r.Header.Get(wire.HeaderFeatureLevel))
		r.Header.Set(wire.HeaderFeatureLevel, strconv.Itoa(level+1))
		return nil
	}
	newer := httptest.NewServer(proxy)
	defer newer.Close()
	wantTooOld(t, cohort(t, "", nil, "node", "list", "--addr", newer.URL), 0)
	wantTooOld(t, cohort(t, "", nil, "job", "status", "absent", "--addr", newer.URL), 4)
	if o := cohort(t, "", nil, "node", "list", "--addr", cluster.String()); o.code != 0 || o.err != "" {
		t.Errorf("same level: got %+v, want no warning", o)
	}
}

func TestTooOld_RefusesNewerSnapshot(t *testing.T) {
	t.Parallel()
	point := wire.SnapshotPoint{Level: wire.FeatureLevel + 1}
	stream := fmt.Appendf(marshal(t, point), "\n{\"version\":%d}\n", point.Level)
	_, newer := newFake(t, map[string][]any{"GET /v1/snapshot": {stream}})
	wantTooOld(t, cohort(t, "", nil, "operator", "snapshot", "save", t.TempDir(), "--addr", newer), 1)

	store := func(format int) string {
		dir := t.TempDir()
		text := marshal(t, backup.Manifest{Format: format, SnapshotPoint: point})
		if err := os.Mkdir(filepath.Join(dir, "snapshots"), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "snapshots", "a-"+hashed(text)[:16]+".json"), text, 0o644); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	dir := store(backup.Format)
	cohort(t, "", nil, "operator", "snapshot", "list", dir).expect(t, 0, "")
	wantTooOld(t, cohort(t, "", nil, "operator", "snapshot", "inspect", dir), 1)
	wantTooOld(t, cohort(t, "", nil, "operator", "snapshot", "restore", dir, "--addr", startCluster(t, 1).URL()), 1)
	wantTooOld(t, cohort(t, "", nil, "operator", "snapshot", "inspect", store(backup.Format+1)), 5)
}

func TestTooOld_RefusesNewerModel(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ weights, manifest int }{{9, wire.ModelManifestFormat}, {1, wire.ModelManifestFormat + 1}} {
		s := newShelf(t)
		v := &s.version
		weights := bytes.Replace(s.weights, []byte(`"version":"1"`), fmt.Appendf(nil, `"version":"%d"`, c.weights), 1)
		v.Weights = hashed(weights)
		manifest := marshal(t, wire.ModelManifest{FormatVersion: c.manifest, Model: v.Model, Weights: v.Weights, WeightsHash: v.WeightsHash, Engine: v.Engine})
		v.Manifest = hashed(manifest)
		forged := *v
		v.Signature = ed25519.Sign(ed25519.NewKeyFromSeed(bytes.Repeat([]byte{7}, ed25519.SeedSize)), wire.SignedText(v.Manifest))
		s.answers["GET /v1/blobs/"+v.Weights] = []any{weights}
		s.answers["GET /v1/blobs/"+v.Manifest] = []any{manifest}
		s.answers["GET /v1/models/rasch/versions/production"] = []any{*v}
		s.answers["GET /v1/models/rasch/versions/2"] = []any{forged}
		_, addr := s.start(t)
		wantTooOld(t, cohort(t, "", nil, "model", "verify", "rasch", "--addr", addr), 1)
		wantTooOld(t, cohort(t, "", nil, "model", "export", "rasch", "--file", "-", "--addr", addr), 1)
		cohort(t, "", nil, "model", "verify", "rasch@2", "--addr", addr).expect(t, 1, "the signature was not made by key")
	}
}
