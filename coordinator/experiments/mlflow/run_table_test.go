package mlflow_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

// expectTable checks the runs that a search of the Default experiment returns, each as "name/number of children".
func (c *cluster) expectTable(fields, want string) {
	c.t.Helper()
	var reply struct {
		Runs []struct {
			Info struct {
				Name     string `json:"run_name"`
				Children int    `json:"child_runs"`
			} `json:"info"`
		} `json:"runs"`
	}
	if err := json.Unmarshal([]byte(c.expect("POST runs/search", `{"experiment_ids": ["0"], `+fields+`}`, "200")), &reply); err != nil {
		c.t.Fatal(err)
	}
	var rows []string
	for _, r := range reply.Runs {
		rows = append(rows, fmt.Sprintf("%s/%d", r.Info.Name, r.Info.Children))
	}
	if got := strings.Join(rows, " "); got != want {
		c.t.Errorf("search with %s: got %q, want %q", fields, got, want)
	}
}

func TestRunTable_TreeListsRunsWithoutAnActiveParent(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	create := func(name, parent string) string {
		return c.create("runs/create", fmt.Sprintf(`{"run_name": %q, "tags": [{"key": "mlflow.parentRunId", "value": %q}]}`, name, parent))
	}
	root := create("a", "")
	create("d", create("b", root))
	create("c", root)
	create("e", "purged")
	const byName = `"order_by": ["run_name"]`
	c.expectTable(byName+`, "table_view": "tree"`, "a/2 e/0")
	c.expectTable(byName+`, "table_view": "list"`, "a/2 b/1 c/0 d/0 e/0")
	c.expectTable(byName, "a/0 b/0 c/0 d/0 e/0")
	c.expect("POST runs/search", `{"experiment_ids": ["0"], "table_view": "tree", "max_results": 1, "filter": "run_name != 'c'"}`, `200 "matching_runs":4,`)
	c.expect("POST runs/delete", `{"run_id": "`+root+`"}`, "200")
	c.expectTable(byName+`, "table_view": "tree"`, "b/1 c/0 e/0")
	c.expect("POST runs/search", `{"table_view": "grid"}`, "400 INVALID_PARAMETER_VALUE")
}

func TestRunTable_SortsParametersNumerically(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	for _, size := range []string{"64", "auto", "1e-05", "128", "None"} {
		id := c.create("runs/create", fmt.Sprintf(`{"run_name": %q}`, size))
		c.expect("POST runs/log-parameter", fmt.Sprintf(`{"run_id": %q, "key": "size", "value": %q}`, id, size), "200")
	}
	c.create("runs/create", `{"run_name": "unset"}`)
	c.expectTable(`"order_by": ["params.size"], "table_view": "list"`, "1e-05/0 64/0 128/0 None/0 auto/0 unset/0")
	c.expectTable(`"order_by": ["params.size"]`, "128/0 1e-05/0 64/0 None/0 auto/0 unset/0")
	c.expectTable(`"filter": "params.size = '64'", "table_view": "list"`, "64/0")
}
