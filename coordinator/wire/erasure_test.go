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

func TestErasureCertificate_ClaimsOnlyWhatTheClusterFound(t *testing.T) {
	t.Parallel()
	const exception = "except as stated below"
	trained := []wire.CleanedModel{{Model: "tutor", Forgotten: []wire.ForgottenVersion{{Version: 2}}}}
	for _, test := range []struct {
		name        string
		certificate wire.ErasureCertificate
		want        string
	}{
		{name: "no models", want: "Among the model weights that it holds, the cluster found none"},
		{name: "earlier erasure", certificate: wire.ErasureCertificate{Models: trained}, want: "whose weights were deleted earlier"},
		{name: "restore", want: "exports that a restored cluster does not know"},
		{name: "copies elsewhere", want: "does not cover backups"},
		{name: "nothing listed", want: "from the data that it uses."},
		{name: "lost file", certificate: wire.ErasureCertificate{Lost: make([]wire.LostFile, 1)}, want: exception},
		{name: "lost journal", certificate: wire.ErasureCertificate{MLflowUnsearched: true}, want: exception},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := test.certificate.Describe(); !strings.Contains(got, test.want) {
				t.Errorf("statement = %q, want it to contain %q", got, test.want)
			}
		})
	}
}

func TestErasureCertificate_SaysThatFormerIDsNeedTheirOwnErasure(t *testing.T) {
	t.Parallel()
	var c wire.ErasureCertificate
	if got, want := c.Describe(), "under a former id"; !strings.Contains(got, want) {
		t.Errorf("statement = %q, want it to contain %q", got, want)
	}
}
