package systemtest

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"cohort/dkt/simulate"
)

// checkRegistry sends MLflow calls and checks the responses. Each call consists of a request line, a body, and the
// expected status followed by a substring of the response.
func checkRegistry(t *testing.T, url string, calls [][3]string) {
	t.Helper()
	client := &http.Client{Transport: &http.Transport{}}
	defer client.CloseIdleConnections()
	for _, k := range calls {
		status, part, _ := strings.Cut(k[2], " ")
		if got := callMLflow(t, client, url, k[0], k[1]); !strings.HasPrefix(got, status) || !strings.Contains(got, part) {
			t.Errorf("%s %.300s: %.900s, want %s", k[0], k[1], got, k[2])
		}
	}
}

// checkCommands runs commands whose arguments are separated by "|". Each command is paired with its expected exit code,
// followed by a substring of its output.
func checkCommands(t *testing.T, url string, commands [][2]string) {
	t.Helper()
	for _, k := range commands {
		code, part, _ := strings.Cut(k[1], " ")
		o := cohort(t, "", nil, append(strings.Split(k[0], "|"), "--addr", url)...)
		if got := strings.Join(strings.Fields(o.out+o.err), " "); fmt.Sprint(o.code) != code || !strings.Contains(got, part) {
			t.Errorf("%s: %d %s, want %s", k[0], o.code, got, k[1])
		}
	}
}

func TestMLflowRegistry_StoresExternalModels(t *testing.T) {
	t.Parallel()
	c, _, trained := shelfCluster(t, 1)
	const (
		create, add, move = "POST registered-models/create", "POST model-versions/create", "POST model-versions/transition-stage"
		name, inQuery     = "Größe @ 5%? v1.0", "Gr%C3%B6%C3%9Fe+%40+5%25%3F+v1.0"
	)
	of := func(model, more string) string { return fmt.Sprintf(`{"name": %q, %s}`, model, more) }
	from := func(source string) string { return of("churn", fmt.Sprintf(`"source": %q`, source)) }

	t.Run("calls", func(t *testing.T) {
		checkRegistry(t, c.URL(), [][3]string{
			{create, of("churn", `"description": "d", "tags": [{"key": "b", "value": "1"}, {"key": "a", "value": ""}]`), `200 "description":"d","tags":[{"key":"a","value":""},{"key":"b"`},
			{create, `{"name": "churn"}`, "400 RESOURCE_ALREADY_EXISTS"},
			{create, `{"name": "dkt"}`, "400 RESOURCE_ALREADY_EXISTS"},
			{create, `{"name": " "}`, "400 Missing value for required parameter 'name'"},
			{create, `{"name": "a/b"}`, "400 Invalid model name"},
			{create, `{"name": "a\u001b"}`, "400 Invalid model name"},
			{create, `{"name": ".."}`, "400 Invalid model name"},
			{create, of(strings.Repeat("é", 257), `"tags": []`), "400 maximum length of 256"},
			{create, of("p", `"tags": [{"key": "mlflow.prompt.is_prompt", "value": "true"}]`), "404 not prompts"},
			{"PATCH registered-models/update", of("churn", `"description": "new"`), `200 "description":"new"`},
			{"POST registered-models/set-tag", of("churn", `"key": "team a", "value": "x"`), "200 {}"},
			{"POST registered-models/set-tag", of("churn", `"key": "../a"`), "400 for parameter 'key'"},
			{"DELETE registered-models/delete-tag", of("churn", `"key": "b"`), "200 {}"},
			{"DELETE registered-models/delete-tag", of("churn", `"key": "b"`), "200 {}"},
			{"GET registered-models/search?filter=tags.`team+a`%3D'x'", "", `200 "tags":[{"key":"a","value":""},{"key":"team a","value":"x"}]}]}`},
			{"GET registered-models/search?max_results=1001", "", "400 between 1 and 1000"},
			{"GET registered-models/alias?name=churn&alias=latest", "", "404 has no version"},

			{add, of("none", `"source": "s3://b/m"`), "404 Registered Model with name=none not found"},
			{add, from(""), "400 parameter 'source'"},
			{add, from("/home/me/model"), "400 To use a local path"},
			{add, from("s3://b/m/%252e%252e/x"), "400 give an absolute path"},
			{add, from("models://other/churn/1"), "400 Use models:/ID"},
			{add, from("models:/m-0123"), "404 RESOURCE_DOES_NOT_EXIST"},
			{add, of("churn", `"source": "s3://b/m", "tags": [{"key": "cohort.gates", "value": "passed"}]`), "400 read-only"},
			{add, of("churn", `"source": "s3://b/m", "run_id": "r", "run_link": "l", "description": "first"`), `200 "description":"first","source":"s3://b/m","run_id":"r","run_link":"l"`},
			{add, from("models:/churn/latest"), `200 "source":"models:/churn/1","run_id":"r"`},
			{add, of("churn", `"source": "models:/churn/1", "run_id": "other"`), "400 must match"},
			{add, from("runs:/r/model"), `200 "version":"3"`},
			{"GET model-versions/get-download-uri?name=churn&version=2", "", `200 "s3://b/m"`},
			{"GET model-versions/get?name=churn&version=x", "", "400 must be an integer"},
			{"GET /api/2.0/mlflow-artifacts/artifacts/models/churn/1/MLmodel", "", "404 RESOURCE_DOES_NOT_EXIST"},
			{move, of("churn", `"version": "1", "stage": "Production"`), `200 "Production"`},
			{move, of("churn", `"version": "2", "stage": "production"`), `200 "Production"`},
			{"GET model-versions/get?name=churn&version=1", "", `200 "Production"`},
			{move, of("churn", `"version": "3", "stage": "None", "archive_existing_versions": true`), "400 not an Active stage"},
			{move, of("churn", `"version": "3", "stage": "Production", "archive_existing_versions": true`), `200 "Production"`},
			{"GET registered-models/get-latest-versions?name=churn&stages=Archived", "", `200 "version":"2"`},
			{"POST model-versions/set-tag", of("churn", `"version": "3", "key": "k", "value": "v"`), "200 {}"},
			{"POST model-versions/set-tag", of("dkt", `"version": "1", "key": "k", "value": "w"`), "200 {}"},
			{"DELETE model-versions/delete-tag", of("dkt", `"version": "1", "key": "cohort.gates"`), "400 read-only"},
			{"GET model-versions/search?filter=tags.k%3D'w'", "", `200 {"model_versions":[{"name":"dkt"`},
			{"DELETE model-versions/delete-tag", of("dkt", `"version": "1", "key": "k"`), "200 {}"},
			{"GET model-versions/search?filter=tags.k%3D'w'", "", `200 {"model_versions":[]}`},
			{"POST registered-models/alias", of("churn", `"version": "3", "alias": "Champion"`), "200 {}"},
			{"POST registered-models/alias", of("churn", `"version": "3", "alias": "V2"`), "400 reserved"},
			{"GET registered-models/alias?name=churn&alias=production", "", "400 alias production not found"},

			{"POST registered-models/rename", of("churn", `"new_name": "dkt"`), "400 RESOURCE_ALREADY_EXISTS"},
			{"POST registered-models/rename", of("dkt", `"new_name": "churn"`), "400 signed with its name"},
			{"DELETE registered-models/delete", `{"name": "dkt"}`, "400 cannot be deleted as a whole"},
			{"POST registered-models/rename", of("churn", `"new_name": "`+name+`"`), `200 "aliases":[{"alias":"Champion","version":"3"}]`},
			{"GET registered-models/alias?alias=Champion&name=" + inQuery, "", `200 "name":"` + name + `","version":"3"`},
			{"GET registered-models/get?name=churn", "", "404 not found"},
			{create, `{"name": "Empty"}`, `200 "name":"Empty"`},
		})
	})

	t.Run("commands", func(t *testing.T) {
		const needsWeights = "5 is external: its files are at runs:/r/model"
		checkCommands(t, c.URL(), [][2]string{
			{"model|list", "0 Empty 0 - - - - " + name + " 3 3 - - Champion=3"},
			{"model|list|" + name, "0 VERSION STAGE SOURCE MADE ALIASES NOTES " + name + "@3 production, external runs:/r/model"},
			{"model|list|Empty", "0 "},
			{"model|show|Empty", "4 Empty"},
			{"deploy|start|Empty", "4 Empty"},
			{"model|show|" + name + "@production", "0 source runs:/r/model notes - tag k v"},
			{"model|history|" + name, "0 in production now: " + name + "@3 (external) TIME"},
			{"model|diff|" + name + "@1|@3", "0 source s3://b/m runs:/r/model"},
			{"model|verify|" + name + "@3", needsWeights},
			{"model|export|" + name + "@3|--file|-", needsWeights},
			{"model|reproduce|" + name + "@3", needsWeights},
			{"model|rollback|dkt@1@2", "2 is not a valid model reference"},
			{"deploy|start|" + name + "@3", needsWeights},
			{"model|promote|" + name + "@1", "0 @1 is in production"},
			{"model|alias|" + name + "@1|Champion", "0 @Champion is " + name + "@1"},
			{"model|delete|" + name + "|--keep|0", "0 @2 archived"},
			{"model|delete|" + name + "@Champion", "0 @1 deleted"},
		})
		checkRegistry(t, c.URL(), [][3]string{
			{"DELETE registered-models/delete", of(name, `"x": 0`), "200 {}"},
			{"GET model-versions/get?version=3&name=" + inQuery, "", "404 not found"},
		})
	})

	t.Run("copies", func(t *testing.T) {
		events := simulated(t, simulate.Config{Students: 60, Skills: 5, Answers: 12, Seed: 4})
		job := pipelineOf(fmt.Sprintf("data: {events: %q}", events), "register: {model: dkt}", "gates: {auc: 0.999}")
		cohort(t, job, nil, "job", "run", "-", "-q", "--addr", c.URL())
		bad := productionOf(t, c.URL(), "dkt@2").Job
		calls := [][3]string{
			{create, `{"name": "churn"}`, "200 churn"},
			{add, from("mlflow-artifacts:/models/dkt/3"), "400 No version registered by a pipeline"},
		}
		for k, source := range []string{
			"models:/dkt/2", "models:/churn/1", "runs:/" + bad + "/model", "mlflow-artifacts:/0/" + bad + "/artifacts/model/", "MLFLOW-ARTIFACTS:/models//d%6bt/02",
			c.URL() + "/api/2.0/mlflow-artifacts/artifacts/models/dkt/2",
		} {
			calls = append(calls, [3]string{add, from(source), `200 {"key":"cohort.copy_of","value":"dkt@2"}`},
				[3]string{move, of("churn", fmt.Sprintf(`"version": "%d", "stage": "Production"`, k+1)), "400 is a copy, and version 2 of model dkt does not pass its gates"})
		}
		checkRegistry(t, c.URL(), append(calls, [][3]string{
			{"GET model-versions/get-download-uri?name=churn&version=3", "", "200 mlflow-artifacts:/models/dkt/2"},
			{"DELETE model-versions/delete", of("dkt", `"version": "2"`), "400 its copy churn@1"},
			{add, of("dkt", `"source": "models:/dkt/Production", "tags": [{"key": "cohort.gates", "value": "x"}]`), `200 {"key":"cohort.gates","value":"passed"}`},
			{move, of("dkt", `"version": "3", "stage": "Production", "archive_existing_versions": true`), `200 "run_id":"` + trained.Job},
			{"GET model-versions/get-download-uri?name=dkt&version=3", "", "200 mlflow-artifacts:/models/dkt/1"},
			{move, of("dkt", `"version": "3", "stage": "Staging"`), `200 "Staging"`},
		}...))
		checkCommands(t, c.URL(), [][2]string{
			{"model|list|dkt", "0 AUC ENGINE JOB SOURCE MADE ALIASES NOTES dkt@3 staging, external - - - models:/dkt/1"},
			{"model|promote|churn@1", "3 is a copy"},
			{"model|rollback|churn@1", "5 is external"},
			{"model|live|churn@1", "5 is external"},
			{"deploy|start|dkt|-d", "0 dkt@1 starts"},
		})
	})
}

func TestMLflowRegistry_RequiresOperatorRoleForWrites(t *testing.T) {
	t.Parallel()
	c := newSecureCluster(t)
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	defer client.CloseIdleConnections()
	const body = `{"name": "m", "new_name": "m", "source": "s3://b/m", "version": "1", "key": "k", "alias": "a", "stage": "Staging"}`
	viewer, operator := c.run("token", "create", "v", "--role", "viewer").out, c.run("token", "create", "o", "--role", "operator").out
	for _, line := range []string{
		"POST registered-models/create", "PATCH registered-models/update", "POST registered-models/rename", "POST registered-models/set-tag",
		"DELETE registered-models/delete-tag", "POST model-versions/create", "PATCH model-versions/update", "POST model-versions/set-tag",
		"DELETE model-versions/delete-tag", "POST model-versions/transition-stage", "POST registered-models/alias", "DELETE registered-models/alias",
		"DELETE model-versions/delete", "DELETE registered-models/delete",
	} {
		for _, k := range [][2]string{{viewer, "403"}, {operator, "200"}} {
			if got := callMLflow(t, client, "https://"+c.http[0], line, body, "Authorization", "Bearer "+strings.TrimSpace(k[0])); !strings.HasPrefix(got, k[1]) {
				t.Errorf("%s: %s, want %s", line, got, k[1])
			}
		}
	}
}
