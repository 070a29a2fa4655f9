package mask_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/mask"
)

func TestKnownFingerprints_AlwaysIncludeThePublicKey(t *testing.T) {
	public := mask.New([]byte(mask.DefaultKey)).Fingerprint()
	for configured, want := range map[string][]string{
		"":         {public},
		"district": {public, mask.New([]byte("district")).Fingerprint()},
	} {
		got := mask.KnownFingerprints([]byte(configured))
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("fingerprints with the key %q (-want +got):\n%s", configured, diff)
		}
	}
}
