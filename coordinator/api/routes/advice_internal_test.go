package routes

import (
	"encoding/json"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/kernels/rekt"
)

func TestRetrainingAdvice_AppliesOnlyToUnboundedForgetting(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		forgetting string
		clocks     int
		want       bool
	}{
		"earlier release": {"", rekt.OneClock, true},
		"unbounded":       {jobfile.ForgettingUnbounded, rekt.TwoClocks, true},
		"bounded":         {jobfile.ForgettingBounded, rekt.OneClock, false},
		"no times":        {"", rekt.NoClock, false},
	} {
		blobs, shape, v := lake.NewMemory(), rekt.NewShape(1, 0, 32), &wire.ModelVersion{}
		shape.Clocks = c.clocks
		file, err := checkpoint.Weights(kernels.InitParams(shape, 1), []string{"s"}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if v.Weights, _, err = blobs.Put(t.Context(), file); err != nil {
			t.Fatal(err)
		}
		manifest, err := json.Marshal(wire.ModelManifest{Spec: jobfile.ModelSpec{Kind: jobfile.ReKT, Forgetting: c.forgetting}})
		if err != nil {
			t.Fatal(err)
		}
		if v.Manifest, err = lake.Write(t.Context(), blobs, manifest); err != nil {
			t.Fatal(err)
		}
		if got, err := retrainingAdvice(t.Context(), blobs, v); err != nil || (got.Retrain != "") != c.want {
			t.Errorf("%s: got %q and error %v, want advice %t", name, got.Retrain, err, c.want)
		}
	}
}
