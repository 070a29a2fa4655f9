package mlflow

import (
	"bytes"
	"context"
	_ "embed"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/experiments/mlflow/tracking"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dkt/checkpoint"
	"cohort/dkt/onnx"
)

const (
	artifactScheme = tracking.Scheme
	// modelsDir contains a directory NAME/VERSION for each version.
	modelsDir = "models"
)

//go:embed cohort_model.py
var loader []byte

// signature declares the params of predict in MLmodel. MLflow drops params that a model does not declare.
const signature = `signature:
  inputs: null
  outputs: null
  params: '[{"name": "at", "type": "string", "default": "", "shape": null}, {"name": "zone", "type": "string", "default": "", "shape": null}]'
`

// starterNotice is the only file of a starter version. MLflow's client cannot download an empty directory.
const starterNotice = "This version is the starter model. It has no weights and no ONNX export, so MLflow cannot load it.\n" +
	"For predictions, call its deployment.\n"

// scriptNotice is the only file of a script's version.
const scriptNotice = "A script has fitted this version. It has no ONNX export, so MLflow cannot load it.\n" +
	"For predictions, call its deployment. For its files, run \"cohort model export\".\n"

// modelFiles lists the files in a version's directory. A trained version is an MLflow model of the python_function flavour.
func modelFiles(version *wire.ModelVersion) []string {
	if version.Starter || version.Predictor != nil {
		return []string{"README.txt"}
	}
	return []string{"MLmodel", "code/cohort_model.py", "model.onnx", "python_env.yaml", "requirements.txt"}
}

// versionLocation returns the artifact location of a version that a pipeline registered.
func versionLocation(model string, version int) string {
	return fmt.Sprintf("%s%s/%s/%d", artifactScheme, modelsDir, model, version)
}

// findModelDir returns the pipeline-registered version whose artifact directory contains path, or nil. rest is the
// path within that directory. A version has two such directories: models/NAME/VERSION, and "model" in the artifacts of
// the run that trained it.
func findModelDir(v *state.View, path string) (version *wire.ModelVersion, rest string) {
	parts := strings.Split(strings.Trim(path, "/"), "/")
	if len(parts) >= 3 && parts[0] == modelsDir {
		n, _ := strconv.Atoi(parts[2]) // 0 on error, which matches no version
		version, _ = v.Version(nil, parts[1], n)
		if version != nil && version.External != nil {
			return nil, ""
		}
		return version, strings.Join(parts[3:], "/")
	}
	if len(parts) < 4 || strings.Join(parts[:4], "/") != runArtifacts(parts[1])+"/model" {
		return nil, ""
	}
	if j, ok := v.Job(nil, parts[1]); ok {
		result := jobview.Of(v, nil, j, 0).Result.Summary()
		version, _ = v.Version(nil, result.Model, result.Version)
	}
	return version, strings.Join(parts[4:], "/")
}

// listModelDir lists the generated model files (see modelFiles) and their subdirectories in a directory.
func listModelDir(v *state.View, dir string) (found []fileInfo) {
	version, rest := findModelDir(v, dir)
	if version == nil {
		version, rest = findModelDir(v, dir+"/model")
		if version != nil && rest == "" {
			return []fileInfo{{Path: "model", IsDir: true}}
		}
		return nil
	}
	for _, file := range modelFiles(version) {
		if below, ok := strings.CutPrefix(file, strings.TrimPrefix(rest+"/", "/")); ok {
			name, _, isDir := strings.Cut(below, "/")
			found = append(found, fileInfo{Path: name, IsDir: isDir})
		}
	}
	return found
}

// downloadModelFile responds with one of modelFiles. Like any other download of weights, it requires the researcher role.
func (s *server) downloadModelFile(w http.ResponseWriter, r *http.Request, version *wire.ModelVersion, file string) error {
	if err := checkRole(r.Context(), wire.AccessResearcher); err != nil {
		return err
	}
	var content bytes.Buffer
	switch file {
	case "MLmodel":
		fmt.Fprintf(&content, "run_id: %q\nflavors:\n  python_function:\n    loader_module: cohort_model\n    code: code\n"+
			"    data: model.onnx\n    env: {virtualenv: python_env.yaml}\n", version.Job)
		content.WriteString(signature)
	case "python_env.yaml":
		content.WriteString("build_dependencies: [pip]\ndependencies: [-r requirements.txt]\n")
	case "requirements.txt":
		content.WriteString("numpy\nonnxruntime\npandas\n")
	case "README.txt":
		notice := starterNotice
		if version.Predictor != nil {
			notice = scriptNotice
		}
		content.WriteString(notice)
	case "model.onnx":
		if err := s.export(r.Context(), &content, version); err != nil {
			return err
		}
	default:
		content.Write(loader)
	}
	serveFile(w, r, file, bytes.NewReader(content.Bytes()))
	return nil
}

// export writes a version as ONNX.
func (s *server) export(ctx context.Context, w io.Writer, v *wire.ModelVersion) error {
	if !v.HasWeights() {
		return service.Conflict("the weights of version %d of model %s were deleted because it was trained on erased students", v.Version, v.Model)
	}
	select {
	case s.exporting <- struct{}{}:
		defer func() { <-s.exporting }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	manifest, err := service.ReadManifest(ctx, s.Blobs, v)
	if err != nil {
		return err
	}
	p, m, err := checkpoint.LoadWeights(ctx, s.Blobs, v.Weights)
	if err != nil {
		return fmt.Errorf("read the weights of model %s@%d: %w", v.Model, v.Version, err)
	}
	about := map[string]string{"model": v.Model, "version": strconv.Itoa(v.Version), "weights_sha256": v.WeightsHash, "window": strconv.Itoa(manifest.Window)}
	if err := onnx.WriteModel(w, p, m, manifest.Window, about); err != nil {
		return service.Invalid("version %d of model %s cannot be exported: %v", v.Version, v.Model, err)
	}
	return nil
}
