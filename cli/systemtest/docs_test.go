package systemtest

import (
	"encoding/json"
	"strings"
	"testing"

	"cohort/cli/docs"
)

func TestDocs_SearchResultsCanBePrinted(t *testing.T) {
	t.Parallel()
	var matches []docs.Match
	found := cohort(t, "", nil, "docs", "search", "learning", "rates", "-o", "json")
	if err := json.Unmarshal([]byte(found.out), &matches); err != nil || len(matches) == 0 {
		t.Fatalf("got %q (%v), want matches", found.out, err)
	}
	for _, m := range matches {
		if o := cohort(t, "", nil, "docs", m.Topic); o.code != 0 || !strings.Contains(strings.ReplaceAll(o.out, "`", ""), "# "+m.Heading+"\n") {
			t.Errorf("%s: got exit code %d and %q, want the section %q", m.Topic, o.code, o.out, m.Heading)
		}
	}
}

func TestDocs_ReturnsExpectedExitCodes(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]int{"quickstart": 0, "search quagga": 4, "quagga": 4, "jobs#quagga": 4, "search": 2, "jobs data": 2} {
		if o := cohort(t, "", nil, strings.Fields("docs "+args)...); o.code != want {
			t.Errorf("docs %s: got exit code %d, want %d: %s", args, o.code, want, o.err)
		}
	}
}
