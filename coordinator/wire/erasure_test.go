package wire_test

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

// A certificate must not claim that a version's weights were deleted if the production version has the same weights.
func TestErasureCertificate_DoesNotListSharedWeightsAsDeleted(t *testing.T) {
	t.Parallel()
	c := wire.ErasureCertificate{Models: []wire.CleanedModel{{
		Model: "tutor", Forgotten: []wire.ForgottenVersion{{Version: 1, WeightsHash: "a"}, {Version: 2, WeightsHash: "b"}},
		Current: &wire.CurrentVersion{Version: 3, WeightsHash: "b"},
	}}}
	text := c.Describe()
	for _, part := range []string{"The weights of tutor@1,", "tutor@2 can no longer be used, although", "tutor@3 is in production"} {
		if !strings.Contains(text, part) {
			t.Errorf("%q lacks %q", text, part)
		}
	}
}

func TestErasureCertificate_SaysThatFormerIDsNeedTheirOwnErasure(t *testing.T) {
	t.Parallel()
	var c wire.ErasureCertificate
	if got, want := c.Describe(), "under a former id"; !strings.Contains(got, want) {
		t.Errorf("statement = %q, want it to contain %q", got, want)
	}
}
