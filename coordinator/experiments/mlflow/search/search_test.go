package search_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"cohort/coordinator/experiments/mlflow/search"
)

var schema = search.Schema{
	Kinds: []search.Kind{search.Metric, search.Param, search.Tag, search.Dataset},
	Texts: []string{"run_name"}, Numbers: []string{"start_time"}, Aliases: map[string]string{"created": "start_time", "Run Name": "run_name"},
}

// record maps field names such as "metrics.auc" to values.
type record map[string]string

func (r record) Lookup(f search.Field) (v search.Value, ok bool) {
	if v.Text, ok = r[string(f.Kind)+"."+f.Key]; f.Kind == search.Metric || f.Key == "start_time" {
		v.Number, _ = strconv.ParseFloat(v.Text, 64)
		v.Text = ""
	}
	return v, ok
}

var records = []record{
	{"attributes.run_name": "a", "attributes.start_time": "1", "metrics.auc": "0.7", "params.model.kind": "rekt", "tags.by whom": "Ann O'Neil"},
	{"attributes.run_name": "b", "attributes.start_time": "2", "metrics.auc": "10", "params.model.kind": "dkt", "datasets.name": "a.b"},
	{"attributes.run_name": "c", "attributes.start_time": "3", "params.model.kind": "rekt", "tags.mlflow.prompt.is_prompt": "true"},
	{"attributes.run_name": "d", "attributes.start_time": "4", "metrics.auc": "9", "datasets.name": "axb"},
}

func find(filter string, order ...string) (names string, err error) {
	f, err := schema.ParseFilter(filter)
	if err != nil {
		return "", err
	}
	o, err := schema.ParseOrder(order...)
	for _, r := range search.Select(records, f, o, len(records)) {
		names += r["attributes.run_name"]
	}
	return names, err
}

func TestFilter_MatchesLikeMLflow(t *testing.T) {
	for filter, want := range map[string]string{
		" ":                                       "abcd",
		"metrics.auc>0.7":                         "bd",
		"metric.auc >= 7e-1 and created < 4":      "ab",
		"metrics.`auc` != 9":                      "ab",
		"metrics.auc <= -1":                       "",
		"params.model.kind = 'rekt'":              "ac",
		`params."model.kind" != "rekt"`:           "b",
		"params.`model.kind` IS NULL":             "d",
		"tags.`by whom` is not null":              "a",
		"tags.`by whom` = \"Ann O'Neil\"":         "a",
		"tags.`by whom` LIKE 'ann%'":              "",
		"tags.`by whom` ilike 'a_n % '":           "",
		"tags.`by whom` ILIKE 'a_n %'":            "a",
		"tags.`by whom` LIKE 'A%n%O%l'":           "a",
		"tags.`by whom` LIKE 'Ann%nn%'":           "",
		"tags.`by whom` LIKE '%Neil%l'":           "",
		"datasets.name LIKE 'a.b'":                "b",
		"attributes.`Run Name` IN ('a', 'd')":     "ad",
		"run_name NOT IN ('a',)":                  "bcd",
		"run_name = 'a AND b = (c)'":              "",
		"tag.`mlflow.prompt.is_prompt` != 'true'": "abd",
		"tag.`mlflow.prompt.is_prompt` = 'true'":  "c",
	} {
		if got, err := find(filter); got != want || err != nil {
			t.Errorf("%s finds %q, want %q: %v", filter, got, want, err)
		}
	}
}

func TestOrder_SortsMissingValuesLast(t *testing.T) {
	for order, want := range map[string]string{
		"metrics.auc": "adbc", "metrics.auc desc": "bdac", "params.model.kind DESC": "acbd", "params.`model.kind` ASC,created DESC": "bcad",
	} {
		if got, err := find("", strings.Split(order, ",")...); got != want || err != nil {
			t.Errorf("%s gives %q, want %q: %v", order, got, want, err)
		}
	}
}

func TestFilter_ReportsSyntaxErrors(t *testing.T) {
	for filter, want := range map[string]string{
		"metrics.auc > 1 OR metrics.auc < 0": "expected AND, got OR",
		"metrics.auc > 1 AND":                `"" is not an attribute`,
		"metrics.auc > 'high'":               "expected a number, got 'high'",
		"metrics.auc LIKE 1":                 "not with LIKE",
		"params.lr = 0.1":                    "expected a quoted string, got 0.1",
		"params.lr > '0.1'":                  "not with >",
		"params.lr = '0.1":                   "is a quote missing",
		"metrix.auc > 1":                     "metrix is not a field type",
		"auc > 1":                            `"auc" is not an attribute; known: run_name, start_time`,
		"datasets.size = '1'":                `"size" is not a dataset field`,
		"run_name IN 'a'":                    "expected a list",
		"run_name IN ('a' 'b')":              "expected a comma",
		"run_name IN ()":                     "expected a quoted string, got )",
	} {
		if _, err := find(filter); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", filter, err, want)
		}
	}
	if _, err := find("", "metrics.auc down"); err == nil || !strings.Contains(err.Error(), `order_by "metrics.auc down": expected ASC or DESC`) {
		t.Error(err)
	}
}

// FuzzParseFilter checks that adding a condition to any valid filter removes exactly the records that fail the new
// condition.
func FuzzParseFilter(f *testing.F) {
	for _, seed := range []string{"metrics.auc >= 1", "tags.`a b` ILIKE '%\xff_' AND run_name IN ('a', \"b\",)", "params.x IS NOT NULL", "'"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = schema.ParseOrder(text)
		alone, err := find(text)
		if err != nil || strings.TrimSpace(text) == "" {
			return
		}
		if both, err := find("created > 1 AND " + text); err != nil || both != strings.TrimPrefix(alone, "a") {
			t.Errorf("%q finds %q, and without a %q: %v", text, alone, both, err)
		}
	})
}

func TestSearch_WithLimitReturnsPrefixOfFullResult(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var all []record
		for k, auc := range rapid.SliceOfN(rapid.SampledFrom([]string{"", "NaN", "-1", "2", "3", "Inf"}), 0, 60).Draw(t, "aucs") {
			if all = append(all, record{"attributes.run_name": strconv.Itoa(k)}); auc != "" {
				all[k]["metrics.auc"] = auc
			}
		}
		want := slices.Clone(all)
		slices.SortStableFunc(want, func(a, b record) int {
			order := []string{"Inf", "3", "2", "-1", "NaN", ""}
			return slices.Index(order, a["metrics.auc"]) - slices.Index(order, b["metrics.auc"])
		})
		o, err := schema.ParseOrder("metrics.auc DESC")
		limit := rapid.IntRange(1, 20).Draw(t, "most")
		if got := search.Select(all, nil, o, limit); err != nil || fmt.Sprint(got) != fmt.Sprint(want[:min(limit, len(want))]) {
			t.Fatalf("got %v, want the first of %v: %v", got, want, err)
		}
	})
}

func TestSearch_FindsEachOfManyRecordsOnce(t *testing.T) {
	all := make([]record, 20_001)
	for k := range all {
		all[k] = record{"metrics.auc": strconv.Itoa(k * 7919 % len(all))}
	}
	o, err := schema.ParseOrder("metrics.auc")
	for _, limit := range []int{100, len(all)} {
		found := search.Select(all, nil, o, limit)
		if len(found) != limit || err != nil {
			t.Fatalf("%d of %d are found, %v", len(found), limit, err)
		}
		for k, r := range found {
			if r["metrics.auc"] != strconv.Itoa(k) {
				t.Fatalf("record %d is %v", k, r)
			}
		}
	}
}
