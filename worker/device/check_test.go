package device

import (
	"context"
	"errors"
	"strings"
	"testing"

	"cohort/kernels/cuda"
	"cohort/kernels/kerneltest"
)

func TestCheckGPU_FindsWrongArithmeticInEachKind(t *testing.T) {
	t.Parallel()
	for kernel, want := range map[string]string{
		"none": "", "forward_fp32_1_4": "dkt with 24 units", "step_backward": "dkt with 200 units", "rekt_forward_32": "rekt with 32 units",
	} {
		t.Run(kernel, func(t *testing.T) {
			t.Parallel()
			gpu := kerneltest.Interpreted{Profile: "L4", Edit: func(ptx string) string {
				before, after, found := strings.Cut(ptx, ".entry "+kernel+"(")
				if !found {
					return ptx
				}
				body, rest, _ := strings.Cut(after, "\n}")
				return before + ".entry " + kernel + "(" + strings.ReplaceAll(body, "mul.rn.f32", "min.f32") + "\n}" + rest
			}}.Start(t)
			err := CheckGPU(t.Context(), func(context.Context, cuda.Options) (cuda.Device, error) { return gpu, nil }, cuda.Options{})
			if want == "" && err != nil || want != "" && (!errors.Is(err, ErrWrongResults) || !strings.Contains(err.Error(), want)) {
				t.Errorf("got %v, want %q", err, want)
			}
		})
	}
}
