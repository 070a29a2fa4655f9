package stage

import (
	"encoding/json"
	"strings"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
)

func TestCompare_ChecksReproductionAgainstManifest(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	dataset := func(text string) string {
		t.Helper()
		s := importSettings()
		s.FoldFile, s.FoldStudent, s.FoldColumn = "", "", ""
		r, err := b.run(stagekind.Import, s, map[string]string{"events": b.put(text)})
		if err != nil {
			t.Fatal(err)
		}
		return r.Outputs["dataset"]
	}
	model := func(first float32) (file, hash string) {
		t.Helper()
		p := kernels.NewParams(kernels.Shape{Skills: 2, Embed: 1, Hidden: 8, Layers: 1})
		p.Data[0] = first
		f, err := checkpoint.Weights(p, []string{"s1", "s2"}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if file, _, err = b.env.Blobs.Put(t.Context(), f); err != nil {
			t.Fatal(err)
		}
		return file, kernels.HashWeights(p)
	}
	file, hash := model(1)
	other, _ := model(2)
	was := dataset(events)
	text, err := json.Marshal(wire.ModelManifest{Model: "dkt", Dataset: was, WeightsHash: hash})
	if err != nil {
		t.Fatal(err)
	}
	manifest := b.put(string(text))
	cy := mask.New([]byte(mask.DefaultKey)).Mask("cy")
	for name, c := range map[string]struct{ dataset, weights, want string }{
		"same":    {was, file, ""},
		"data":    {was, "", ""},
		"events":  {dataset(strings.Replace(events, "cy,p1,s1,0,1", "cy,p1,s1,1,1", 1)), "", "model dkt: the events differ from the model's training data: event \"\" at 1000000 µs of the student masked as " + cy},
		"weights": {"", other, "not " + hash},
		"none":    {"", manifest, "read weights"},
		"away":    {strings.Repeat("0", 64), "", "compare datasets"},
	} {
		in := map[string]string{"manifest": manifest, "dataset": c.dataset, "weights": c.weights}
		r, err := b.run(stagekind.Compare, nil, in)
		if c.want == "" {
			var out struct{ Reproduced wire.ReproducedResult }
			if err != nil || json.Unmarshal(r.Result, &out) != nil || out.Reproduced.Dataset != was || c.weights != "" && out.Reproduced.Weights != hash {
				t.Errorf("%s: %s, %v", name, r.Result, err)
			}
			continue
		}
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
	// If the model's log was read under the old rules of an earlier release, the error explains how the rules have
	// changed.
	read, err := lake.WriteExtraction(t.Context(), b.env.Blobs, &lake.Extraction{Dataset: was})
	if err != nil {
		t.Fatal(err)
	}
	if text, err = json.Marshal(wire.ModelManifest{Model: "dkt", Dataset: was, WeightsHash: hash, Extraction: read}); err != nil {
		t.Fatal(err)
	}
	_, err = b.run(stagekind.Compare, nil, map[string]string{"manifest": b.put(string(text)), "weights": other})
	if err == nil || !strings.Contains(err.Error(), "read by a rule that has since been corrected") {
		t.Errorf("an earlier rule: %v", err)
	}
	if _, err := b.run(stagekind.Compare, nil, map[string]string{"manifest": b.put("[")}); err == nil || !strings.Contains(err.Error(), "model manifest") {
		t.Errorf("no manifest: %v", err)
	}
}
