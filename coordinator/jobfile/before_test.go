package jobfile_test

import (
	"fmt"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
)

func TestBefore_RejectsImpossibleOrders(t *testing.T) {
	t.Parallel()
	const (
		unnamed = "kind: pipeline\nsource: {kind: lake, lake: {url: /logs}}"
		named   = unnamed + "\nregister: {model: m, promote: true}"
		file    = `name: j
%s
stages:
  - {name: a, kind: exec, exec: {command: [sh]}, %s}
  - {name: b, kind: exec, exec: {command: [sh]}, %s}
`
	)
	for name, c := range map[string]struct{ job, a, b, want string }{
		"export":          {job: unnamed, a: "before: [extract]"},
		"check":           {job: named, a: "before: [register], after: [evaluate]"},
		"graph":           {job: "kind: graph", a: "before: [b]", want: "stages[0].before[0] applies only to pipelines"},
		"other stage":     {job: named, a: "before: [train]", want: "must be extract or register"},
		"no model":        {job: unnamed, a: "before: [register]", want: "register.model"},
		"after itself":    {job: named, a: "before: [extract], after: [extract]", want: "stages[0] creates a cycle"},
		"after promotion": {job: named, a: "before: [register], after: [promote]", want: "stages[0] creates a cycle"},
		"indirect cycle":  {job: named, a: "before: [extract], after: [b]", b: "after: [train]", want: "stages[1] creates a cycle"},
	} {
		_, err := jobfile.ParseSpec("job.yaml", fmt.Appendf(nil, file, c.job, c.a, c.b))
		if c.want == "" && err != nil {
			t.Errorf("%s: got %v, want no error", name, err)
		}
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want an error with %q", name, err, c.want)
		}
	}
}
