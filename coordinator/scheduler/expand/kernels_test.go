package expand_test

import (
	"strings"
	"testing"

	"cohort/coordinator/scheduler/expand"
	"cohort/dataplane/featurelevel"
)

// Earlier releases cannot parse a job that names the NEON kernels.
func TestSubmit_GatesNEONKernels(t *testing.T) {
	const file = "name: p\nkind: pipeline\nsource: {kind: attempts}\nregister: {model: m}\ntrain: {kernels: neon}\n"
	if _, err := expand.Submit(file, expand.Run{Level: featurelevel.NEONKernels}); err != nil {
		t.Errorf("got %v, want no error", err)
	}
	_, err := expand.Submit(file, expand.Run{Level: featurelevel.NEONKernels - 1})
	if err == nil || !strings.Contains(err.Error(), "train.kernels") {
		t.Errorf("at the previous level: got %v, want an error about train.kernels", err)
	}
}
