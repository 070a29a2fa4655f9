package machine_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

const chartDir = "../helm"

var statefulSets = []string{"StatefulSet/learn-coordinator", "StatefulSet/learn-worker"}

// object holds the fields of a Kubernetes object that the tests read.
type object struct {
	Kind     string
	Metadata metadata
	Data     map[string]string
	Spec     struct {
		Replicas *int
		Template struct {
			Metadata metadata
			Spec     podSpec
		}
		ServiceName          string `yaml:"serviceName"`
		PodManagementPolicy  string `yaml:"podManagementPolicy"`
		Selector             any
		VolumeClaimTemplates any `yaml:"volumeClaimTemplates"`
	}
}

type metadata struct {
	Name                string
	Labels, Annotations map[string]string
}

type named struct{ Name string }

type podSpec struct {
	ServiceAccountName string  `yaml:"serviceAccountName"`
	ImagePullSecrets   []named `yaml:"imagePullSecrets"`
	RuntimeClassName   string  `yaml:"runtimeClassName"`
	Containers         []struct {
		Image          string
		Args           []string
		Resources      struct{ Limits map[string]any }
		VolumeMounts   []named `yaml:"volumeMounts"`
		ReadinessProbe struct {
			HTTPGet struct{ Path, Scheme string } `yaml:"httpGet"`
		} `yaml:"readinessProbe"`
	}
	Volumes []struct {
		Name   string
		Secret struct {
			SecretName string `yaml:"secretName"`
			Items      []struct{ Key string }
		}
	}
}

// release is a rendered chart. The keys of objects have the form KIND/NAME.
type release struct {
	objects map[string]object
	notes   string
}

func (r release) object(t *testing.T, name string) object {
	t.Helper()
	o, ok := r.objects[name]
	if !ok {
		t.Fatalf("the chart rendered no %s", name)
	}
	return o
}

// installation maps API paths to the JSON of the objects that a Kubernetes cluster already has.
type installation map[string]string

// apiServer serves the discovery documents and the objects that Helm reads in a server-side dry run.
func apiServer(t *testing.T, installed installation) (url string) {
	t.Helper()
	documents := map[string]string{"/version": `{"major": "1", "minor": "34", "gitVersion": "v1.34.0"}`, "/api": `{"versions": ["v1"]}`}
	var groups []string
	for path, kinds := range map[string]map[string]string{
		"/api/v1":                    {"ConfigMap": "configmaps", "Secret": "secrets", "Service": "services", "ServiceAccount": "serviceaccounts"},
		"/apis/apps/v1":              {"StatefulSet": "statefulsets"},
		"/apis/policy/v1":            {"PodDisruptionBudget": "poddisruptionbudgets"},
		"/apis/networking.k8s.io/v1": {"Ingress": "ingresses", "NetworkPolicy": "networkpolicies"},
	} {
		var resources []string
		for kind, name := range kinds {
			resources = append(resources, fmt.Sprintf(`{"kind": %q, "name": %q, "namespaced": true}`, kind, name))
		}
		version := strings.SplitN(path, "/", 3)[2]
		documents[path] = fmt.Sprintf(`{"groupVersion": %q, "resources": [%s]}`, version, strings.Join(resources, ","))
		if group, _, ok := strings.Cut(version, "/"); ok {
			groups = append(groups, fmt.Sprintf(`{"name": %q, "versions": [{"groupVersion": %q, "version": "v1"}]}`, group, version))
		}
	}
	documents["/apis"] = `{"groups": [` + strings.Join(groups, ",") + `]}`
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		document := documents[r.URL.Path] + installed[r.URL.Path]
		if document == "" {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, document) // Helm reports a truncated response
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// render renders the release "learn" in the namespace "school", with one --set flag for each value.
func render(t *testing.T, chart string, installed installation, values ...string) (release, error) {
	t.Helper()
	helm := os.Getenv("COHORT_HELM")
	if helm == "" {
		t.Skip("COHORT_HELM is not set: the suite helm installs Helm")
	}
	args := []string{"install", "learn", chart, "-n", "school", "--dry-run=server", "--take-ownership", "--disable-openapi-validation", "-o", "json"}
	for _, value := range values {
		args = append(args, "--set", value)
	}
	home := t.TempDir()
	cmd := exec.CommandContext(t.Context(), helm, args...)
	cmd.Env = []string{"HOME=" + home, "KUBECONFIG=" + filepath.Join(home, "none"), "HELM_KUBEAPISERVER=" + apiServer(t, installed)}
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return release{}, fmt.Errorf("%w: %s", err, &stderr)
	}
	return parseRelease(t, out), nil
}

func mustRender(t *testing.T, chart string, installed installation, values ...string) release {
	t.Helper()
	r, err := render(t, chart, installed, values...)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func parseRelease(t *testing.T, out []byte) release {
	t.Helper()
	var result struct {
		Manifest string `json:"manifest"`
		Info     struct {
			Notes string `json:"notes"`
		} `json:"info"`
	}
	if err := json.Unmarshal(out, &result); err != nil {
		t.Fatalf("%v in %s", err, out)
	}
	r := release{objects: map[string]object{}, notes: result.Info.Notes}
	documents := yaml.NewDecoder(strings.NewReader(result.Manifest))
	for {
		var o object
		switch err := documents.Decode(&o); {
		case errors.Is(err, io.EOF):
			return r
		case err != nil:
			t.Fatal(err)
		}
		r.objects[o.Kind+"/"+o.Metadata.Name] = o
	}
}
