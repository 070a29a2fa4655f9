package mlflow

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"cohort/coordinator/mlflow/search"
	"cohort/coordinator/service"
	"cohort/coordinator/state"
	"cohort/coordinator/wire"
)

// request is a call with the state that it meets. It has the fields of all calls: the same name means the same in each.
type request struct {
	http *http.Request
	view *state.View

	ExperimentID   string   `json:"experiment_id"`
	ExperimentIDs  []string `json:"experiment_ids"`
	ExperimentName string   `json:"experiment_name"`
	RunID          string   `json:"run_id"`
	RunUUID        string   `json:"run_uuid"` // what old clients call it
	MetricKey      string   `json:"metric_key"`
	Path           string   `json:"path"`

	Key     string `json:"key"`
	Value   string `json:"value"`
	Tags    pairs  `json:"tags"` // in the client's order
	NewName string `json:"new_name"`
	ModelID string `json:"model_id"`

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
	MaxResults  json.Number `json:"max_results"` // protobuf writes some numbers as texts
	PageToken   string      `json:"page_token"`
}

// readRequest reads the fields of a call from the query of a GET, and else from its JSON body.
func readRequest(r *http.Request, v *state.View) (*request, error) {
	var q request
	var err error
	if r.Method == http.MethodGet {
		err = q.readQuery(r)
	} else {
		q, err = service.ReadJSON[request](r)
	}
	q.http, q.view = r, v
	return &q, err
}

func (q *request) readQuery(r *http.Request) error {
	fields := map[string]any{}
	for name, values := range r.URL.Query() {
		if fields[name] = values[0]; name == "order_by" || name == "stages" {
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

// asksForDeleted reports whether a search is for deleted entities alone, of which there are none.
func (q *request) asksForDeleted() bool { return cmp.Or(q.RunViewType, q.ViewType) == "DELETED_ONLY" }

const (
	usualPage   = 1000
	largestPage = 200_000

	// A search takes time and memory for each record with each of these.
	mostOrders    = 20
	longestFilter = 64 << 10 // bytes
)

// searchPage returns the page that a search asks for, and the token of the next one. all is in the order of equal records.
func searchPage[R search.Record](q *request, schema search.Schema, all []R) (page []R, next string, err error) {
	if len(q.OrderBy) > mostOrders || len(q.Filter) > longestFilter {
		return nil, "", service.Invalid("a search has at most %d clauses in order_by, and %d bytes in filter", mostOrders, longestFilter)
	}
	filter, err := schema.ParseFilter(q.Filter)
	if err != nil {
		return nil, "", service.Invalid("%v", err)
	}
	order, err := schema.ParseOrder(q.OrderBy...)
	if err != nil {
		return nil, "", service.Invalid("%v", err)
	}
	return pageOf(q, search.Select(all, filter, order), usualPage)
}

// pageOf returns the page that a request asks for, and the token of the next one, which is its offset.
func pageOf[T any](q *request, all []T, usual int) (page []T, next string, err error) {
	size, err := strconv.Atoi(cmp.Or(string(q.MaxResults), strconv.Itoa(usual)))
	if err != nil || size < 1 || size > largestPage {
		return nil, "", service.Invalid("max_results %s is not between 1 and %d", q.MaxResults, largestPage)
	}
	first, err := strconv.Atoi(cmp.Or(q.PageToken, "0"))
	if err != nil || first < 0 {
		return nil, "", service.Invalid("page_token %.40q is not the next_page_token of an answer", q.PageToken)
	}
	all = all[min(first, len(all)):]
	if len(all) > size {
		next = strconv.Itoa(first + size)
	}
	return all[:min(size, len(all))], next, nil
}

// listReply returns the answer that has a page of a list under a name.
func listReply[T any](name string, page []T, next string) map[string]any {
	reply := map[string]any{name: append([]T{}, page...)}
	if next != "" {
		reply["next_page_token"] = next
	}
	return reply
}

// pair is a parameter or a tag.
type pair struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

// pairs are in the order of their keys.
type pairs []pair

// pairsOf returns the entries of a map whose values are not empty.
func pairsOf(m map[string]string) pairs {
	all := make(pairs, 0, len(m))
	for key, value := range m {
		if value != "" {
			all = append(all, pair{key, value})
		}
	}
	slices.SortFunc(all, func(a, b pair) int { return cmp.Compare(a.Key, b.Key) })
	return all
}

func (p pairs) lookup(key string) (search.Value, bool) {
	k, ok := slices.BinarySearchFunc(p, key, func(a pair, key string) int { return cmp.Compare(a.Key, key) })
	if !ok {
		return search.Value{}, false
	}
	return text(p[k].Value)
}

func text(s string) (search.Value, bool) { return search.Value{Text: s}, true }

func number[N int | int64](n N) (search.Value, bool) { return search.Value{Number: float64(n)}, true }

func notFound(format string, args ...any) error {
	return &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf(format, args...)}
}

// codeExists is the code of an error that only this protocol has: clients go on after it.
const codeExists wire.Code = "exists"

func alreadyExists(format string, args ...any) error {
	return &wire.Error{Code: codeExists, Message: fmt.Sprintf(format, args...)}
}
