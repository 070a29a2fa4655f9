package privacy_test

import (
	"encoding/json"
	"testing"

	"cohort/coordinator/auth/privacy"
)

func TestHideInJobFile_ReplacesOnlyTheValuesOfFilters(t *testing.T) {
	const unfiltered = "# no filter\ndata:   {columns: {correct: {column: ok, drop: [skipped]}}, filter: []}\n"
	for name, c := range map[string]struct{ file, want string }{
		"no filter": {unfiltered, unfiltered},
		"flow": {
			"data: {filter: [{column: id, drop: [ada, 7]}, {column: role, keep: ['a], b'], drop: []}]}",
			"data: {filter: [{column: id, drop: ['***']}, {column: role, keep: ['***'], drop: []}]}\n",
		},
		"block with comments": {
			"# ada\ndata:\n  filter:\n  - drop: # ada\n    - |\n      ada\n    column: id\n# ada\n",
			"data:\n  filter:\n    - drop:\n        - '***'\n      column: id\n",
		},
		"aliases": {
			"x: &f {column: id, drop: &l [ada]}\ndata: {filter: [*f, {column: mail, drop: *l}]}",
			"x: &f {column: id, drop: &l ['***']}\ndata: {filter: [*f, {column: mail, drop: *l}]}\n",
		},
		"escaped key": {`{"data": {"f\u0069lter": [{"drop": ["ada"]}]}}`, `{"data": {"filter": [{"drop": ['***']}]}}` + "\n"},
		"not YAML":    {"data: {filter: [{drop: [ada", ""},
	} {
		t.Run(name, func(t *testing.T) {
			got, hasFilters := privacy.HideInJobFile(c.file)
			if got != c.want {
				t.Errorf("file = %q, want %q", got, c.want)
			}
			if want := c.file != c.want; hasFilters != want {
				t.Errorf("hasFilters = %t, want %t", hasFilters, want)
			}
		})
	}
}

func TestHideInSettings_ReplacesOnlyTheValuesOfFilters(t *testing.T) {
	for given, want := range map[string]string{
		`{"name":"n","columns":{"correct":{"drop":["x"]}}}`:        `{"name":"n","columns":{"correct":{"drop":["x"]}}}`,
		`{"filter":[{"column":"id","keep":["a","b"]}],"name":"n"}`: `{"filter":[{"column":"id","keep":["***"]}],"name":"n"}`,
	} {
		if got := string(privacy.HideInSettings(json.RawMessage(given))); got != want {
			t.Errorf("settings = %s, want %s", got, want)
		}
	}
}

func TestHideFilterWarningsInJSON_KeepsTheColumnAndOtherStrings(t *testing.T) {
	const (
		given = `["no row has \"a\\\"b\" or 2 other values, which data.filter lists for column \"mail\": check", "kept", ` +
			`"data.filter lists \"a1\" for column \"mail\", but the rows have only \"A1\". Letter case matters in"]`
		want = `["no row has \"***\", which data.filter lists for column \"mail\": check", "kept", ` +
			`"data.filter lists a value for column \"mail\", but the rows have only another spelling. Letter case matters in"]`
	)
	if got := string(privacy.HideFilterWarningsInJSON([]byte(given))); got != want {
		t.Errorf("document = %s, want %s", got, want)
	}
}
