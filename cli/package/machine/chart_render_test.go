package machine_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"
)

// installedIn returns the Kubernetes objects of an installed release with three coordinators and the given auth.mode.
// updated is the number of pods that the current rollout has replaced. The mode "legacy" stands for chart 1.0.0, which
// recorded no mode.
func installedIn(mode string, updated int) installation {
	annotations := fmt.Sprintf(`, "annotations": {"cohort/auth-mode": %q}`, mode)
	if mode == "legacy" {
		annotations = ""
	}
	return installation{"/apis/apps/v1/namespaces/school/statefulsets/learn-coordinator": fmt.Sprintf(
		`{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "learn-coordinator", "generation": 2%s},
		  "spec": {"replicas": 3}, "status": {"observedGeneration": 2, "updatedReplicas": %d}}`, annotations, updated)}
}

func TestChart_RejectsUnsafeAuthSettings(t *testing.T) {
	const unset, skips, ingress = "auth.mode is not set", "skips a step", "auth.allowUnauthenticatedIngress=true."
	orphaned := installation{"/api/v1/namespaces/school/configmaps/learn-files": `{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "learn-files"}}`}
	for name, c := range map[string]struct {
		installed installation
		values    string
		want      string // part of the error; empty if the chart must render
	}{
		"new":                     {nil, "", ""},
		"legacy unchanged":        {installedIn("legacy", 3), "", unset},
		"legacy without pods":     {orphaned, "", unset},
		"legacy to disabled":      {installedIn("legacy", 1), "auth.mode=disabled", ""},
		"legacy to optional":      {installedIn("legacy", 3), "auth.mode=optional", skips},
		"legacy to required":      {installedIn("legacy", 3), "auth.mode=required", skips},
		"disabled to unset":       {installedIn("disabled", 3), "", unset},
		"disabled to optional":    {installedIn("disabled", 3), "auth.mode=optional", ""},
		"disabled to required":    {installedIn("disabled", 3), "auth.mode=required", skips},
		"optional to unset":       {installedIn("optional", 3), "", unset},
		"optional to required":    {installedIn("optional", 3), "auth.mode=required", ""},
		"required unchanged":      {installedIn("required", 1), "", ""},
		"required to disabled":    {installedIn("required", 3), "auth.mode=disabled", skips},
		"step during a rollout":   {installedIn("optional", 2), "auth.mode=required", "rollout status"},
		"revert during a rollout": {installedIn("required", 1), "auth.mode=optional", ""},
		"ingress when disabled":   {nil, "auth.mode=disabled,ingress.enabled=true", ingress},
		"ingress when optional":   {nil, "auth.mode=optional,ingress.enabled=true", ingress},
		"forced ingress":          {nil, "auth.mode=disabled,ingress.enabled=true,auth.allowUnauthenticatedIngress=true", ""},
		"TLS disabled in config":  {nil, "coordinators.config.tls.mode=off", "coordinators.config.tls.mode"},
		"unknown mode":            {nil, "auth.mode=none", "/auth/mode"},
		"unknown key":             {nil, "auth.existingsecret=mine", "existingsecret"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, err := render(t, chartDir, c.installed, c.values)
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("got error %v, want %q", err, c.want)
			}
		})
	}
}

func TestChart_RendersEachAuthMode(t *testing.T) {
	type settings struct {
		TLS, Scheme       string
		PlainAPI, Warning bool
	}
	for values, want := range map[string]settings{
		"":                   {TLS: "on", Scheme: "HTTPS"},
		"auth.plainAPI=true": {TLS: "on", Scheme: "HTTPS", PlainAPI: true},
		"ingress.enabled=true,ingress.tlsSecret=tls": {TLS: "on", Scheme: "HTTPS", PlainAPI: true},
		"auth.mode=optional,auth.plainAPI=true":      {TLS: "both", Scheme: "HTTP", Warning: true},
		"auth.mode=disabled":                         {TLS: "off", Scheme: "HTTP", Warning: true},
	} {
		r := mustRender(t, chartDir, nil, values)
		var file struct {
			TLS struct {
				Mode     string
				PlainAPI bool `yaml:"plain_api"`
			}
		}
		if err := yaml.Unmarshal([]byte(r.object(t, "ConfigMap/learn-files").Data["learn-coordinator-1.yaml"]), &file); err != nil {
			t.Fatal(err)
		}
		probe := r.object(t, statefulSets[0]).Spec.Template.Spec.Containers[0].ReadinessProbe.HTTPGet
		got := settings{file.TLS.Mode, probe.Scheme, file.TLS.PlainAPI, strings.Contains(r.notes, "WARNING: auth.mode")}
		if got != want {
			t.Errorf("%q: got %+v, want %+v", values, got, want)
		}
	}
}

func TestChart_WarnsOfTheTagLatest(t *testing.T) {
	for values, want := range map[string]bool{"": true, "image.tag=1.2.3": false} {
		notes := mustRender(t, chartDir, nil, values).notes
		if got := strings.Contains(notes, "WARNING: image.tag"); got != want {
			t.Errorf("%q: warning = %t, want %t", values, got, want)
		}
	}
}

func TestChart_KeepsInstalledTokens(t *testing.T) {
	got := mustRender(t, chartDir, installation{
		"/api/v1/namespaces/school/secrets/learn-auth": `{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "learn-auth"},
			"data": {"admin-token": "YQ==", "coordinator-token": "Yg==", "worker-token": "Yw=="}}`,
	}).object(t, "Secret/learn-auth").Data
	if d := cmp.Diff(map[string]string{"admin-token": "YQ==", "coordinator-token": "Yg==", "worker-token": "Yw=="}, got); d != "" {
		t.Errorf("tokens (-want +got):\n%s", d)
	}
}

// Argo CD renders the chart repeatedly and applies every difference, so the output must be stable.
func TestChart_ExistingSecretRendersIdentically(t *testing.T) {
	first, second := mustRender(t, chartDir, nil, "auth.existingSecret=mine"), mustRender(t, chartDir, nil, "auth.existingSecret=mine")
	if d := cmp.Diff(first.objects, second.objects); d != "" {
		t.Errorf("two renders differ:\n%s", d)
	}
	var mounted []string
	for _, volume := range first.object(t, statefulSets[1]).Spec.Template.Spec.Volumes {
		for _, item := range volume.Secret.Items {
			mounted = append(mounted, volume.Secret.SecretName+"/"+item.Key)
		}
	}
	if want := []string{"mine/worker-token"}; !slices.Equal(mounted, want) {
		t.Errorf("a worker mounts %q, want %q", mounted, want)
	}
}

func TestChart_ReusedValuesRenderLikeTheDefaults(t *testing.T) {
	old, err := os.ReadFile("testdata/chart-1.0.0-values.yaml")
	if err != nil {
		t.Fatal(err)
	}
	reused := t.TempDir()
	if err := os.CopyFS(reused, os.DirFS(chartDir)); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(reused, "values.yaml"), old, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := render(t, reused, installedIn("legacy", 3)); err == nil || !strings.Contains(err.Error(), "auth.mode=optional") {
		t.Errorf("unchanged values: got error %v, want the migration steps", err)
	}
	for _, values := range []string{"auth.mode=disabled", "auth.existingSecret=mine,ingress.enabled=true,gpuWorkers.replicas=1"} {
		if d := cmp.Diff(mustRender(t, chartDir, nil, values).objects, mustRender(t, reused, nil, values).objects); d != "" {
			t.Errorf("%s (-defaults +reused):\n%s", values, d)
		}
	}
}

func TestChart_GPUWorkersCanRequestAMIGResource(t *testing.T) {
	for values, want := range map[string]string{"gpus=1": "nvidia.com/gpu", "resourceName=nvidia.com/mig-1g.10gb": "nvidia.com/mig-1g.10gb"} {
		r := mustRender(t, chartDir, nil, "gpuWorkers.replicas=1,gpuWorkers."+values)
		limits := r.object(t, "StatefulSet/learn-gpu-worker").Spec.Template.Spec.Containers[0].Resources.Limits
		if len(limits) != 2 || fmt.Sprint(limits[want]) != "1" {
			t.Errorf("%s: got the limits %v, want memory and one %s", values, limits, want)
		}
	}
}

func TestChart_GivesOnlyGPUWorkersTheirPool(t *testing.T) {
	for values, want := range map[string]any{"gpus=1": nil, "pool=research": "research", "pool=4090": "4090"} {
		files := mustRender(t, chartDir, nil, "gpuWorkers.replicas=1,gpuWorkers."+values).object(t, "ConfigMap/learn-files").Data
		for name, want := range map[string]any{"workers.yaml": nil, "gpuWorkers.yaml": want} {
			var config map[string]any
			if err := yaml.Unmarshal([]byte(files[name]), &config); err != nil {
				t.Fatal(err)
			}
			if got := config["pool"]; got != want {
				t.Errorf("%s: the pool of %s is %#v, want %#v", values, name, got, want)
			}
		}
	}
}

func TestChart_GPUWorkersHaveTheirOwnImageAndRuntime(t *testing.T) {
	for values, want := range map[string][2]string{
		"image.tag=2":                      {"cohort-gpu:2", ""},
		"image.repository=team/cohort-gpu": {"team/cohort-gpu:latest", ""},
		"gpuWorkers.image=mine:1,gpuWorkers.runtimeClassName=nvidia": {"mine:1", "nvidia"},
	} {
		r := mustRender(t, chartDir, nil, "gpuWorkers.replicas=1,"+values)
		pod := r.object(t, "StatefulSet/learn-gpu-worker").Spec.Template.Spec
		if got := [2]string{pod.Containers[0].Image, pod.RuntimeClassName}; got != want {
			t.Errorf("%s: got %q, want %q", values, got, want)
		}
		if got := r.object(t, "StatefulSet/learn-worker").Spec.Template.Spec.RuntimeClassName; got != "" {
			t.Errorf("%s: CPU workers have the runtime class %q", values, got)
		}
	}
}

func TestChart_OnlyGPUWorkersNeedAGPUToBeReady(t *testing.T) {
	r := mustRender(t, chartDir, nil, "gpuWorkers.replicas=1")
	for name, want := range map[string]string{"learn-worker": "/ready", "learn-gpu-worker": "/ready?gpu=required"} {
		pod := r.object(t, "StatefulSet/"+name).Spec.Template.Spec
		if got := pod.Containers[0].ReadinessProbe.HTTPGet.Path; got != want {
			t.Errorf("%s: readiness path = %q, want %q", name, got, want)
		}
	}
}

// Kubernetes rejects an upgrade that changes a StatefulSet's immutable fields, so the test pins them.
func TestChart_KeepsImmutableFields(t *testing.T) {
	r := mustRender(t, chartDir, nil, "gpuWorkers.replicas=1,podLabels.team=research")
	for name, component := range map[string]string{"learn-coordinator": "coordinator", "learn-worker": "workers", "learn-gpu-worker": "gpuworkers"} {
		var want []any
		if err := yaml.Unmarshal(fmt.Appendf(nil, `[%s, Parallel,
			{matchLabels: {app.kubernetes.io/name: cohort, app.kubernetes.io/instance: learn, app.kubernetes.io/component: %s}},
			[{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 20Gi}}}}]]`, name, component), &want); err != nil {
			t.Fatal(err)
		}
		spec := r.object(t, "StatefulSet/"+name).Spec
		if d := cmp.Diff(want, []any{spec.ServiceName, spec.PodManagementPolicy, spec.Selector, spec.VolumeClaimTemplates}); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
		r.object(t, "PodDisruptionBudget/"+name)
	}
}

func TestChart_ReplacesOnlyPodsWhoseConfigurationChanges(t *testing.T) {
	before := mustRender(t, chartDir, nil)
	for values, want := range map[string][]string{
		"workers.replicas=3":            nil,
		"coordinators.config.log=debug": statefulSets[:1],
		"workers.config.log=debug":      statefulSets[1:],
		"clusterDomain=example.org":     statefulSets,
	} {
		after := mustRender(t, chartDir, nil, values)
		got := slices.DeleteFunc(slices.Clone(statefulSets), func(name string) bool {
			return cmp.Equal(before.object(t, name).Spec.Template, after.object(t, name).Spec.Template)
		})
		if !slices.Equal(got, want) {
			t.Errorf("%s replaces the pods of %q, want %q", values, got, want)
		}
	}
}

func TestChart_LeavesReplicasToTheAutoscaler(t *testing.T) {
	r := mustRender(t, chartDir, nil, "workers.autoscaling.enabled=true,workers.replicas=0")
	if got := r.object(t, statefulSets[1]).Spec.Replicas; got != nil {
		t.Errorf("got %d replicas, want no such field", *got)
	}
}

func TestChart_AppliesPodAndIngressValues(t *testing.T) {
	r := mustRender(t, chartDir, nil, "image.pullSecrets={a,b}", "serviceAccount.create=true,serviceAccount.annotations.role=reader",
		"podLabels.identity=true,podAnnotations.port=7070", "ingress.enabled=true",
		"extraVolumes[0].name=ca,extraVolumes[0].configMap.name=ca,extraVolumeMounts[0].name=ca,extraVolumeMounts[0].mountPath=/ca")
	for _, name := range statefulSets {
		template := r.object(t, name).Spec.Template
		spec, mounts := template.Spec, template.Spec.Containers[0].VolumeMounts
		got := []any{
			spec.ImagePullSecrets, spec.ServiceAccountName, template.Metadata.Labels["identity"], template.Metadata.Annotations["port"],
			spec.Volumes[len(spec.Volumes)-1].Name, mounts[len(mounts)-1].Name,
		}
		if d := cmp.Diff([]any{[]named{{"a"}, {"b"}}, "learn", "true", "7070", "ca", "ca"}, got); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
	}
	if got := r.object(t, "ServiceAccount/learn").Metadata.Annotations["role"]; got != "reader" {
		t.Errorf("got the service account annotation %q, want reader", got)
	}
	if got := r.object(t, "Ingress/learn").Metadata.Annotations["nginx.ingress.kubernetes.io/proxy-body-size"]; got != "0" {
		t.Errorf("got the body size limit %q, want 0", got)
	}
}

func TestChart_GivesCoordinatorsOneJoinListIfAuthIsRequired(t *testing.T) {
	for values, want := range map[string][]int{
		"auth.mode=required":      {3, 3, 3},
		"auth.mode=optional":      {0, 2, 2},
		"auth.mode=disabled":      {0, 2, 2},
		"coordinators.replicas=1": {0},
	} {
		r, err := render(t, chartDir, nil, values)
		if err != nil {
			t.Fatal(err)
		}
		files := r.object(t, "ConfigMap/learn-files").Data

		var got []int
		for k := range want {
			var file struct{ Join []string }
			err = yaml.Unmarshal([]byte(files[fmt.Sprintf("learn-coordinator-%d.yaml", k)]), &file)
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, len(file.Join))
		}

		if !slices.Equal(got, want) {
			t.Errorf("%s: got join lists of lengths %v, want %v", values, got, want)
		}
	}
}
