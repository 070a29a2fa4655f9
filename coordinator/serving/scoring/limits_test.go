package scoring

import (
	"fmt"
	"strings"
	"testing"
)

func TestInspect_AcceptsRequestsUpToTheLimits(t *testing.T) {
	t.Parallel()
	list := func(element string, n int) string { return "[" + strings.Repeat(element+",", n-1) + element + "]" }
	for name, k := range map[string]struct {
		kind  string
		limit int
		body  func(n int) string
	}{
		"codes":     {"application/json", MaxAnswers, func(n int) string { return `{"inputs":[[1],` + list("1", n-1) + `]}` }},
		"sequences": {"application/json", MaxSequences, func(n int) string { return `{"inputs":` + list("[1]", n) + `}` }},
		"split":     {"application/json", MaxAnswers, func(n int) string { return `{"dataframe_split":{"data":` + list("[]", n) + `}}` }},
		"CSV rows":  {"text/csv", MaxAnswers, func(n int) string { return "skill\r\n\r\n\"a\nb\"\n" + strings.Repeat("1\n", n-1) }},
		"CSV students": {"Text/CSV", MaxSequences, func(n int) string {
			body := []byte("student\n0\n")
			for k := range n {
				body = fmt.Appendln(body, k)
			}
			return string(body)
		}},
	} {
		for _, n := range []int{k.limit, k.limit + 1} {
			if _, err := Inspect(k.kind, []byte(k.body(n))); (err != nil) != (n > k.limit) {
				t.Errorf("%s: got %v for %d, want an error only above %d", name, err, n, k.limit)
			}
		}
	}
}
