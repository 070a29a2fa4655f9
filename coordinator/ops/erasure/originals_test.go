package erasure_test

import (
	"fmt"
	"slices"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/mask"
)

func TestFind_SearchesDatasetThatOnlyAManifestKeeps(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	original, record := c.dataset("ada", "ben", "cem")
	partOf := func(student string) string {
		masked := mask.New([]byte(mask.DefaultKey)).Mask(student)
		return original.Parts[dataplane.StudentShard(masked, dataplane.Parts)].Hash
	}
	manifest := c.write(fmt.Sprintf(`{"dataset": %q}`, record.ID))
	token := c.begin("weekly", stagekind.Register, nil)
	c.end("weekly", token, map[string]string{"manifest": manifest}, nil)
	c.apply(wire.CmdErase, wire.Erase{Removed: []string{partOf("ada")}})

	c.forget("ben")
	want := []string{partOf("ben")}
	if got := c.find().Removed; !slices.Equal(got, want) {
		t.Errorf("removed files = %v, want %v", got, want)
	}
}
