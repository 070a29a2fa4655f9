package systemtest

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
)

// callMLflow sends a request as MLflow's client does, and returns the status and the body. line is a method and a path.
func callMLflow(t *testing.T, c *http.Client, url, line, body string, header ...string) string {
	t.Helper()
	method, path, _ := strings.Cut(line, " ")
	if !strings.HasPrefix(path, "/") {
		path = "/api/2.0/mlflow/" + path
	}
	q, err := http.NewRequestWithContext(t.Context(), method, url+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	q.Header.Set("Content-Type", "application/json")
	for k := 0; k < len(header); k += 2 {
		q.Header.Set(header[k], header[k+1])
	}
	r, err := c.Do(q)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close() //nolint:errcheck // tests
	text, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(r.StatusCode, " ", string(text))
}

func TestMLflowAPI_ExposesJobsAndModels(t *testing.T) {
	t.Parallel()
	c, _, v := shelfCluster(t, 1)
	client := &http.Client{Transport: &http.Transport{}}
	defer client.CloseIdleConnections()
	const files, first = "GET /api/2.0/mlflow-artifacts/artifacts", `{"name": "dkt", "version": "1", `
	check := func(line, body, want string, header ...string) {
		t.Helper()
		status, part, _ := strings.Cut(want, " ")
		if got := callMLflow(t, client, c.URL(), line, body, header...); !strings.HasPrefix(got, status) || !strings.Contains(got, part) {
			t.Errorf("%s %s: %.600s, want %s", line, body, got, want)
		}
	}
	search := func(more string) string { return `{"experiment_ids": ["0"], ` + more + "}" }
	for _, k := range [][3]string{
		{"GET experiments/get?experiment_id=0", "", `200 "name":"Default"`},
		{"GET experiments/get-by-name?experiment_name=x", "", `404 RESOURCE_DOES_NOT_EXIST`},
		{"POST experiments/search", `{"filter": "name LIKE 'Def%'", "max_results": "5"}`, `200 "experiment_id":"0"`},
		{"POST runs/search", search(`"filter": "params.model.hidden = '8' AND metrics.test_auc > 0 AND status = 'FINISHED'"`), `200 "run_id":"` + v.Job},
		{"POST runs/search", search(`"filter": "dataset.context = 'training' AND tags.cohort.name = 'weekly'", "order_by": ["end_time"]`), `200 "source_type":"cohort"`},
		{"POST runs/search", search(`"filter": "metrics.test_auc > 1"`), `200 {"runs":[]}`},
		{"POST runs/search", search(`"run_view_type": "DELETED_ONLY"`), `200 {"runs":[]}`},
		{"POST runs/search", search(`"max_results": 0`), `400 Invalid value 0 for parameter 'max_results'`},
		{"POST runs/search", search(`"page_token": "-1"`), `400 page_token`},
		{"POST runs/search", search(`"order_by": ["auc"]`), `400 INVALID_PARAMETER_VALUE`},
		{"POST runs/search", search(`"order_by": [` + strings.Repeat(`"tags.a", `, 20) + `"tags.a"]`), `400 at most 20 clauses`},
		{"POST logged-models/search", "{}", `200 {"models":[]}`},
		{"GET runs/get?run_id=" + v.Job, "", fmt.Sprintf(`200 {"key":"test_auc","value":%v,`, v.AUC)},
		{"GET metrics/get-history?metric_key=loss&max_results=1&run_id=" + v.Job, "", `200 "step":1}],"next_page_token":"1"`},
		{"GET metrics/get-history?metric_key=loss&page_token=1&run_id=" + v.Job, "", `200 "step":2}]}`},
		{"POST runs/set-tag", `{"key": "a", "run_id": "` + v.Job + `"}`, `400 read-only for MLflow clients`},
		{"PUT /api/2.0/mlflow-artifacts/artifacts/0/" + v.Job + "/artifacts/plot.png", "x", `400 read-only for MLflow clients`},
		{"PUT /api/2.0/mlflow-artifacts/artifacts/models/dkt/1/MLmodel", "x", `400 is read-only, because cohort generates`},
		{"GET /model-versions/get-artifact?name=dkt&version=1&path=MLmodel", "", "200 loader_module"},
		{"POST experiments/search-datasets", `{"experiment_ids": ["0"]}`, `200 "context":"training"`},
		{"POST /api/3.0/mlflow/traces", "{}", `404 ENDPOINT_NOT_FOUND`},

		{"GET registered-models/search?order_by=timestamp+DESC&order_by=name", "", `200 "current_stage":"Production"`},
		{"GET model-versions/search?filter=tags.cohort.gates+%3D+'passed'", "", `200 "run_id":"` + v.Job},
		{"GET registered-models/get-latest-versions?name=dkt&stages=None", "", `200 {"model_versions":[]}`},
		{"GET model-versions/get?name=dkt&version=2", "", `404 Model Version (name=dkt, version=2) not found`},
		{"POST registered-models/alias", first + `"alias": "champion"}`, "200 {}"},
		{"GET registered-models/alias?name=dkt&alias=champion", "", `200 "aliases":["champion"]`},
		{"DELETE registered-models/alias", first + `"alias": "champion"}`, "200 {}"},
		{"DELETE registered-models/alias", first + `"alias": "champion"}`, "200 {}"},
		{"GET registered-models/alias?name=dkt&alias=champion", "", "400 alias champion not found"},
		{"POST registered-models/alias", first + `"alias": "Production"}`, "400 checks the version's gates"},
		{"GET registered-models/alias?name=dkt&alias=Production", "", `200 "version":"1"`},
		{"PATCH model-versions/update", first + `"description": "good"}`, `200 "description":"good"`},
		{"POST model-versions/transition-stage", first + `"stage": "archived"}`, "400 is in production: promote another"},
		{"POST model-versions/transition-stage", first + `"stage": "live"}`, "400 known: None"},
		{"DELETE model-versions/delete", first + `"x": 0}`, "400 is in production"},

		{"GET model-versions/get-download-uri?name=dkt&version=1", "", `200 mlflow-artifacts:/models/dkt/1`},
		{files + "?path=models/dkt/1", "", `200 {"path":"code","is_dir":true},{"path":"model.onnx","is_dir":false}`},
		{files + "?path=models/dkt/1/MLmodel", "", `200 {"files":[]}`},
		{files + "?path=0/" + v.Job + "/artifacts", "", `200 {"files":[{"path":"model","is_dir":true}]}`},
		{files + "/0/" + v.Job + "/artifacts/model/MLmodel", "", "200 loader_module: cohort_model"},
		{files + "/models/dkt/1/model.onnx", "", "200 " + v.WeightsHash},
		{files + "/models/dkt/1/other", "", "404 does not exist"},
		{"GET /api/2.0/endpoints/", "", `200 {"endpoints":[]}`},
		{"GET /api/2.0/endpoints/dkt", "", "404 is deployed"},
	} {
		check(k[0], k[1], k[2])
	}
	check(files+"/models/dkt/1/requirements.txt", "", "206 onnx", "Range", "bytes=6-9")

	cohort(t, "", nil, "deploy", "start", "dkt", "--replicas", "1", "-q", "--addr", c.URL()).expect(t, 0, "")
	check("GET /api/2.0/endpoints/", "", `200 "endpoint_url":"/endpoints/dkt/invocations"`)
	check("POST /endpoints/dkt/invocations", `{"inputs": [[1, 2]]}`, `200 {"predictions": [[0.`)
	check("POST /endpoints/other/invocations", `{"inputs": [[1, 2]]}`, "404 other")

	// The MLflow run of a finished job reflects later changes to the job's note.
	cohort(t, "", nil, "job", "note", v.Job, "the first", "--addr", c.URL()).expect(t, 0, "")
	check("GET runs/get?run_id="+v.Job, "", `200 {"key":"mlflow.note.content","value":"the first"}`)
}

func TestMLflowAPI_EnforcesTokenRole(t *testing.T) {
	t.Parallel()
	c := newSecureCluster(t)
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	defer client.CloseIdleConnections()
	// An authorized caller gets a 404, because the resources do not exist.
	calls := []string{
		"GET registered-models/get?name=m", "POST registered-models/alias", "DELETE registered-models/alias", "POST model-versions/transition-stage",
		"PATCH model-versions/update", "DELETE model-versions/delete", "POST runs/log-batch", "POST runs/delete", "POST experiments/delete",
		"POST /ajax-api/2.0/mlflow/runs/update", "DELETE logged-models/m-1",
	}
	const missing, denied, unknown = `404 {"error_code":"RESOURCE_DOES_NOT_EXIST"`, `403 {"error_code":"PERMISSION_DENIED"`, `401 {"error_code":"UNAUTHENTICATED"`
	for role, want := range map[string][2]string{"operator": {missing, missing}, "viewer": {missing, denied}, "app": {denied, denied}, "": {unknown, unknown}} {
		token := "guess"
		if role != "" {
			token = strings.TrimSpace(c.run("token", "create", role, "--role", role).out)
		}
		for k, line := range calls {
			got := callMLflow(t, client, "https://"+c.http[0], line, `{"name": "m", "alias": "a", "stage": "Staging", "run_id": "r", "experiment_id": "9"}`, "Authorization", "Bearer "+token)
			if !strings.HasPrefix(got, want[min(k, 1)]) {
				t.Errorf("%s as %q: %s", line, role, got)
			}
		}
		const files = " /api/2.0/mlflow-artifacts/"
		for _, line := range []string{"GET" + files + "artifacts/none", "PUT" + files + "artifacts/a", "DELETE" + files + "artifacts/a", "PUT" + files + "parts", "POST" + files + "mpu/create/a"} {
			status := want[0]
			if !strings.HasPrefix(line, "GET") {
				status = strings.Replace(want[1], missing, "200", 1)
			}
			if got := callMLflow(t, client, "https://"+c.http[0], line, `{"path": "b", "num_parts": 1}`, "Authorization", "Bearer "+token); !strings.HasPrefix(got, status) {
				t.Errorf("%s as %q: %s", line, role, got)
			}
		}
	}
}
