package mlflow

import (
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"strconv"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/mlflow/tracking"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dataplane/format/jsonscan"
)

// request is a decoded MLflow call, together with the view of the state that it reads. One struct has the fields of all
// read calls and all registry calls, because a field name means the same in every call.
type request struct {
	http *http.Request
	view *state.View

	ExperimentID   string   `json:"experiment_id"`
	ExperimentIDs  []string `json:"experiment_ids"`
	ExperimentName string   `json:"experiment_name"`
	RunID          string   `json:"run_id"`
	RunUUID        string   `json:"run_uuid"` // name of run_id in old clients
	MetricKey      string   `json:"metric_key"`
	Path           string   `json:"path"`

	Key     string         `json:"key"`
	Value   string         `json:"value"`
	Tags    tracking.Pairs `json:"tags"` // in the client's order
	NewName string         `json:"new_name"`
	ModelID string         `json:"model_id"`

	registryFields
	Name        string   `json:"name"`
	Version     string   `json:"version"`
	Alias       string   `json:"alias"`
	Stage       string   `json:"stage"`
	Stages      []string `json:"stages"`
	Description *string  `json:"description"`

	Filter      string      `json:"filter"`
	OrderBy     []string    `json:"order_by"`
	ViewType    string      `json:"view_type"`
	RunViewType string      `json:"run_view_type"`
	MaxResults  json.Number `json:"max_results"` // protobuf's JSON encodes some numbers as strings
	PageToken   string      `json:"page_token"`
	TableView   string      `json:"table_view"` // cohort's extension for the web UI: listView or treeView
}

// readRequest decodes a call's fields from the query string of a GET, or from the JSON body of any other request.
func readRequest(r *http.Request, v *state.View) (*request, error) {
	var q request
	var err error
	if r.Method == http.MethodGet {
		err = q.readQuery(r)
	} else {
		err = decodeBody(r, &q)
	}
	q.http = r
	q.view = v
	return &q, err
}

func (q *request) readQuery(r *http.Request) error {
	fields := map[string]any{}
	for name, values := range r.URL.Query() {
		fields[name] = values[0]
		if name == "order_by" || name == "stages" {
			fields[name] = values
		}
	}
	text, err := json.Marshal(fields)
	if err == nil {
		err = json.Unmarshal(text, q)
	}
	if err != nil {
		return service.Invalid("decode query: %v", err)
	}
	return nil
}

// decodeBody decodes a JSON body. If a value has the wrong type, the error names its field.
func decodeBody(r *http.Request, into any) error {
	text, err := io.ReadAll(requestBody{r.Body}) // the API limits the size of the body
	if err != nil || len(text) == 0 {
		return err //nolint:wrapcheck // the error is already suitable as a response
	}
	if err := checkListLengths(text); err != nil {
		return err
	}
	if err = json.Unmarshal(text, into); err == nil {
		return nil
	}
	var fields map[string]json.RawMessage
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && json.Unmarshal(text, &fields) == nil {
		name, _, _ := strings.Cut(wrong.Field, ".")
		if value, ok := fields[name]; ok {
			return service.Invalid("Invalid value %.200s for parameter '%s' supplied: expected %s in %s",
				value, name, describeType(wrong.Type), wrong.Field)
		}
	}
	return service.Invalid("decode request: %v", err)
}

func describeType(t reflect.Type) string {
	return cmp.Or(map[reflect.Kind]string{
		reflect.String: "a string", reflect.Int64: "a whole number", reflect.Float64: "a number", reflect.Bool: "true or false", reflect.Slice: "a list",
	}[t.Kind()], "an object")
}

// integer is an int64 that protobuf's JSON may encode as a string.
type integer int64

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (n *integer) UnmarshalJSONFrom(d *jsontext.Decoder) error {
	text, err := d.ReadValue()
	if err != nil {
		return err
	}
	digits := strings.TrimSuffix(strings.Trim(string(text), `"`), ".0")
	parsed, err := strconv.ParseInt(digits, 10, 64)
	if err != nil && digits != "null" {
		return jsonscan.NewTypeError[int64](d, digits)
	}
	*n = integer(parsed)
	return nil
}

func notFound(format string, args ...any) error {
	return &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf(format, args...)}
}

func alreadyExists(format string, args ...any) error {
	return &wire.Error{Code: tracking.CodeExists, Message: fmt.Sprintf(format, args...)}
}
