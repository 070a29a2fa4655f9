package docs_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const apiIntroduction = `# REST API reference

This page lists the HTTP endpoints that every coordinator serves. ´GET /v1/openapi.json´ returns the OpenAPI specification,
which also has the fields of every request and response type named here. New fields may be added at any time.

## Authentication, errors and retries

- A cluster with TLS requires the header ´Authorization: Bearer TOKEN´, with a token that has one of the endpoint's
  roles. The role ´node´ is for workers and coordinators. See [authentication](authentication.md).
- An error response is a JSON object with a ´code´ and an ´error´ message.
- The header ´Cohort-Request-Id´ makes a write idempotent: a request that is repeated with the same ID takes effect once.
- Endpoints with the parameters ´index´ and ´wait´ support long polling. Set ´index´ to the ´Cohort-Index´ header of the
  previous response. The server responds as soon as its state has a higher index, or after the ´wait´ time, such as ´20s´.
  It waits at most 25 seconds, so that load balancers do not time out.
`

type operation struct {
	Summary, Description string
	Tags                 []string
	Parameters           []struct{ Name, In, Description string }
	RequestBody          body
	Responses            map[string]body
}

type body struct {
	Content map[string]struct{ Schema schema }
}

type schema struct {
	Ref   string `json:"$ref"`
	Items *schema
}

func (s schema) name() string {
	if s.Items != nil && s.Items.Ref != "" {
		return s.Items.name() + "[]"
	}
	_, name := path.Split(s.Ref)
	return name
}

func writeAPI(t *testing.T, b *strings.Builder) {
	var api struct {
		Paths map[string]map[string]operation
	}
	if err := json.Unmarshal([]byte(read(t, "../../coordinator/api/routes/openapi.json")), &api); err != nil {
		t.Fatal(err)
	}
	groups := [][2]string{
		{"Prediction and student", "invocations students attempts items skills forgotten"},
		{"Job and schedule", "jobs studies schedules compare evaluations"},
		{"Dataset and feature", "datasets features columns blobs"},
		{"Model and deployment", "models deployments gateway keys"},
		{"Health check and monitoring", "live ready ping health version metrics status overview checkup alerts alert-settings silences audit"},
		{"Token and login", "tokens login whoami ca certificates"},
		{"MLflow", "api ajax-api endpoints get-artifact model-versions"},
		{"Cluster administration and internal", ""}, // all other tags
	}
	rows := make([]strings.Builder, len(groups))
	role := regexp.MustCompile(`\b(admin|operator|researcher|viewer|teacher|app|node)\b`)
	for _, route := range slices.Sorted(maps.Keys(api.Paths)) {
		for _, method := range slices.Sorted(maps.Keys(api.Paths[route])) {
			op := api.Paths[route][method]
			k := slices.IndexFunc(groups, func(g [2]string) bool { return g[1] == "" || slices.Contains(strings.Fields(g[1]), op.Tags[0]) })
			roles := cmp.Or(strings.Join(role.FindAllString(op.Description, -1), ", "), "anyone")
			writeRow(&rows[k], codeList(strings.ToUpper(method)+" "+route), roles, op.describe())
		}
	}
	b.WriteString(backquoted(apiIntroduction))
	for k, g := range groups {
		fmt.Fprintf(b, "\n## %s endpoints\n", g[0])
		writeHeader(b, "Endpoint", "Roles", "Description")
		b.WriteString(rows[k].String())
	}
}

func (op operation) describe() string {
	var query []string
	for _, p := range op.Parameters {
		switch {
		case p.In != "query":
		case p.Name == "index" || p.Name == "wait": // the introduction explains them
			query = append(query, codeList(p.Name))
		default:
			query = append(query, fmt.Sprintf("`%s` (%s)", p.Name, strings.TrimSuffix(p.Description, ".")))
		}
	}
	text := strings.TrimSuffix(op.Summary, ".") + "."
	for _, part := range [][2]string{
		{"Parameters", strings.Join(query, ", ")},
		{"Request", codeList(op.RequestBody.Content["application/json"].Schema.name())},
		{"Response", codeList(op.Responses["2XX"].Content["application/json"].Schema.name())},
	} {
		if part[1] != "" {
			text += fmt.Sprintf(" %s: %s.", part[0], part[1])
		}
	}
	return text
}
