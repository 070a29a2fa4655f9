package systemtest

import (
	"regexp"
	"testing"

	"cohort/coordinator/wire"
)

func TestStudentForgotten_ListsBlockingModels(t *testing.T) {
	t.Parallel()
	_, url := newFake(t, map[string][]any{"GET /v1/forgotten": {wire.ForgottenReply{
		Students: []*wire.ForgottenStudent{{ID: "r1", Requested: 1, Erased: 2}, {ID: "r2", Requested: 1, Erased: 2}},
		Disks:    []string{"c3"},
		Models: []wire.BlockingVersion{
			{Model: "greek", Version: 1, Reason: "greek@1 has replicas", Records: []string{"r2"}},
			{Model: "latin", Version: 3, Reason: "latin@3 is in production", Records: []string{"r2"}},
		},
	}}})
	o := cohort(t, "", nil, "student", "forgotten", "--addr", url)
	o.expect(t, 0, "")
	for _, want := range []string{`r1 .* ago .* ago\n`, `r2 .* not yet.*greek@1, latin@3`, "greek@1 has replicas", "latin@3 is in production", "c3"} {
		if !regexp.MustCompile(want).MatchString(o.out) {
			t.Errorf("got %q, want a match of %q", o.out, want)
		}
	}
	if got := cohort(t, "", nil, "student", "forgotten", "-q", "--addr", url).out; got != "r1\nr2\n" {
		t.Errorf("with -q: got %q, want only the record IDs", got)
	}
}
