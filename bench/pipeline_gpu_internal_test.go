package bench

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

func TestGPUVariables_KeepOnlyThoseOfTheDriverAndTheKernels(t *testing.T) {
	want := []string{"LD_LIBRARY_PATH=/lib", "CUDA_VISIBLE_DEVICES=", "COHORT_GPU_FORM=steps", "EMULATED_GPU=L4"}
	got := gpuVariables(append([]string{"COHORT_ADDR=a", "COHORT_TOKEN=t", "PATH=/bin"}, want...))
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("variables (-want +got):\n%s", diff)
	}
}

func TestWhileGPUsWork_CancelsAJobWhoseGPUIsSuspended(t *testing.T) {
	t.Parallel()
	const fault = "it computes wrong results"
	var isSuspended atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		var node wire.NodeView
		node.GPUs = []wire.GPU{{}}
		if isSuspended.Load() {
			node.GPUs[0].Fault = fault
		}
		if err := json.NewEncoder(w).Encode([]wire.NodeView{node}); err != nil {
			t.Error(err)
		}
	}))
	defer server.Close()

	if err := whileGPUsWork(t.Context(), server.URL, func(context.Context) error { return nil }); err != nil {
		t.Errorf("with a working GPU, error = %v, want nil", err)
	}
	err := whileGPUsWork(t.Context(), server.URL, func(ctx context.Context) error {
		isSuspended.Store(true)
		<-ctx.Done()
		return ctx.Err()
	})
	if err == nil || !strings.Contains(err.Error(), fault) {
		t.Errorf("error = %v, want it to contain %q", err, fault)
	}
}
