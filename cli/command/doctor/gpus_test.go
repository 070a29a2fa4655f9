package doctor

import (
	"context"
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/kernels/cuda"
	"cohort/kernels/kerneltest"
)

func TestDoctor_TrainsOnEachGPU(t *testing.T) {
	t.Parallel()
	devices := []cuda.Device{
		kerneltest.Interpreted{Profile: "T4"}.Start(t),
		kerneltest.Interpreted{Profile: "T4", Edit: func(ptx string) string { return strings.ReplaceAll(ptx, "sqrt.rn", "abs") }}.Start(t),
	}
	open := func(_ context.Context, o cuda.Options) (cuda.Device, error) { return devices[o.Ordinal], nil }
	got := trainOnGPUs(t.Context(), []wire.GPU{{Name: "sound"}, {Name: "wrong"}}, open)
	if len(got) != 2 || got[0].Status != "ok" || got[1].Status != "bad" || got[1].Check != "gpu 1" || !strings.Contains(got[1].Detail, "differ") {
		t.Errorf("got %+v, want GPU 0 ok and GPU 1 bad", got)
	}
}
