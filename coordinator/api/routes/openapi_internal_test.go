package routes

import (
	"bytes"
	"encoding/json"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"

	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

// The OpenAPI description matches the router's routes exactly. COHORT_UPDATE=1 regenerates it.
func TestOpenAPIDescription_MatchesRoutes(t *testing.T) {
	t.Parallel()
	want, err := json.MarshalIndent(describeAPI(t), "", " ")
	if err != nil {
		t.Fatal(err)
	}
	want = append(want, '\n')
	if os.Getenv("COHORT_UPDATE") != "" && !t.Failed() {
		if err := os.WriteFile("openapi.json", want, 0o644); err != nil {
			t.Fatal(err)
		}
	} else if !bytes.Equal(want, openAPI) {
		t.Error("openapi.json is not what follows from routes and package wire: COHORT_UPDATE=1 go test ./coordinator/api/routes -run Description")
	}
}

// The description is valid OpenAPI 3.1.
func TestOpenAPIDescription_IsValid(t *testing.T) {
	t.Parallel()
	document, err := openapi3.NewLoader().LoadFromData(openAPI)
	if err != nil {
		t.Fatal(err)
	}
	if err := document.Validate(t.Context()); err != nil {
		t.Error(err)
	}
	if n := document.Paths.Len(); n < 80 || document.OpenAPI != "3.1.0" {
		t.Errorf("%d paths of version %s", n, document.OpenAPI)
	}
}

// A generated TypeScript client takes the type of a body with alternatives from the body's own properties.
func TestOpenAPIDescription_ListsFieldsOfAlternativeBodiesAsOptional(t *testing.T) {
	t.Parallel()
	document, err := openapi3.NewLoader().LoadFromData(openAPI)
	if err != nil {
		t.Fatal(err)
	}
	body := document.Paths.Value("/v1/students/{student}/attempts").Post.RequestBody.Value.Content.Get("application/json").Schema.Value
	if len(body.AnyOf) != 2 || len(body.Required) > 0 {
		t.Fatalf("got %d alternatives and the required fields %v, want 2 and none", len(body.AnyOf), body.Required)
	}
	for _, alternative := range body.AnyOf {
		for name := range alternative.Value.Properties {
			if body.Properties[name] == nil {
				t.Errorf("the body does not list the field %s", name)
			}
		}
	}
}

var pathParameter = regexp.MustCompile(`\{(\w+)\}`)

// describeAPI returns the description of all routes in OpenAPI 3.1.
func describeAPI(t *testing.T) object {
	t.Helper()
	s, paths := newSchemas(t), map[string]object{}
	replies := map[string]object{}
	for _, rt := range AllRoutes { // responses first, so that a type that is also used in requests gets its response schema
		replies[rt.Pattern] = s.content(rt.Reply)
	}
	s.request = true
	for _, o := range AllRoutes {
		pattern := o.Pattern
		if pattern == "/" || pattern == "GET /{$}" || pattern == "GET /assets/{file}" {
			continue // the catch-all route and the web UI
		}
		if o.Summary == "" {
			t.Errorf("%s has no summary", pattern)
		}
		method, path, ok := strings.Cut(pattern, " ")
		if !ok {
			if method, path = "GET", pattern; o.Body != nil {
				method = "POST"
			}
		}
		path = strings.Replace(path, "...}", "}", 1) // OpenAPI has no multi-segment parameters
		if paths[path] == nil {
			paths[path] = object{}
		}
		paths[path][strings.ToLower(method)] = s.operation(method, path, o, replies[pattern])
	}
	return object{
		"openapi": "3.1.0",
		"info": object{
			"title": "cohort", "version": "1",
			"description": "The REST API of cohort's coordinators. Any write can carry a Cohort-Request-Id header: " +
				"a request that is repeated with the same id is applied only once. Later releases may add fields.",
		},
		"paths": paths,
		"components": object{
			"schemas":         s.components,
			"securitySchemes": object{"token": object{"type": "http", "scheme": "bearer", "description": "Create a token with \"cohort token create\"."}},
		},
	}
}

// operation returns the OpenAPI operation for a method and path.
func (s *schemas) operation(method, path string, o route.Route, reply object) object {
	parameters := []object{}
	for _, m := range pathParameter.FindAllStringSubmatch(path, -1) {
		parameters = append(parameters, object{"name": m[1], "in": "path", "required": true, "schema": object{"type": "string"}})
	}
	for _, p := range o.Query {
		parameters = append(parameters, object{"name": p.Name, "in": "query", "description": p.Description, "schema": s.of(reflect.TypeOf(p.Value))})
	}
	success := object{"description": "Success"}
	if reply != nil {
		success["content"] = reply
	}
	out := object{
		"summary": o.Summary, "operationId": operationID(method, path), "tags": []string{tagOf(path)},
		"responses": object{"2XX": success, "default": object{"description": "Error", "content": s.content(wire.Error{})}},
	}
	if len(parameters) > 0 {
		out["parameters"] = parameters
	}
	if o.Body != nil {
		out["requestBody"] = object{"content": s.content(o.Body)}
	}
	if o.Callers&route.Anonymous == 0 {
		out["description"], out["security"] = "Requires the role "+rolesOf(o.Callers)+".", []object{{"token": []string{}}}
	}
	return out
}

// content returns the media types of a body, or nil if there is no body.
func (s *schemas) content(body any) object {
	switch body := body.(type) {
	case nil:
		return nil
	case route.Media:
		if body == route.AnyJSON {
			return object{string(body): object{"schema": object{}}}
		}
		return object{string(body): object{"schema": object{"type": "string"}}}
	case route.Either:
		return object{string(route.AnyJSON): object{"schema": s.anyOf(body)}}
	}
	return object{string(route.AnyJSON): object{"schema": s.of(reflect.TypeOf(body))}}
}

// anyOf returns the schema of a body that has one of several struct types. It also lists the properties of all those
// types as optional. Without that list, OpenAPI Generator's TypeScript clients require the fields of all types at once.
func (s *schemas) anyOf(body route.Either) object {
	var alternatives []object
	properties := object{}
	for _, one := range body {
		t := reflect.TypeOf(one)
		alternatives = append(alternatives, s.of(t))
		own, _ := s.structOf(t)["properties"].(object)
		for name, schema := range own {
			properties[name] = withoutUnions(schema.(object))
		}
	}
	return object{"anyOf": alternatives, "properties": properties}
}

// withoutUnions removes lists of types from a schema. OpenAPI Generator names a class after the first occurrence of
// such a list, so a copy of the list would rename a class in the generated clients.
func withoutUnions(schema object) object {
	if _, isUnion := schema["type"].([]string); isUnion {
		delete(schema, "type")
	}
	if items, ok := schema["items"].(object); ok {
		withoutUnions(items)
	}
	return schema
}

// operationID returns a unique name for a method and path, such as getJobsJobLogs.
func operationID(method, path string) string {
	id := strings.ToLower(method)
	for _, word := range regexp.MustCompile(`\w+`).FindAllString(strings.TrimPrefix(path, "/v1"), -1) {
		id += strings.ToUpper(word[:1]) + word[1:]
	}
	return id
}

// tagOf returns a path's tag, which is its first segment after the API version.
func tagOf(path string) string {
	return strings.Split(strings.TrimPrefix(strings.TrimPrefix(path, "/v1"), "/"), "/")[0]
}
