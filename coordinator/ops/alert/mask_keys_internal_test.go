package alert

import (
	"slices"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
)

// maskedView has a deployed model whose current dataset has the mask key with the given fingerprint.
type maskedView struct {
	waitingView
	fingerprint string
}

func (v maskedView) LacksMaskKey(_ string, known []string) bool {
	return !slices.Contains(known, v.fingerprint)
}

func TestMaskKey_FiresOnlyIfTheCoordinatorLacksTheKey(t *testing.T) {
	public := mask.New([]byte(mask.DefaultKey)).Fingerprint()
	withKey := wire.Checkup{Mask: new("own"), KnownMasks: []string{public, "own"}}
	withoutKey := wire.Checkup{Mask: new(""), KnownMasks: []string{public}}
	for name, c := range map[string]struct {
		checkup wire.Checkup
		dataset string
		want    bool
	}{
		"own key, public data": {checkup: withKey, dataset: public},
		"own key, own data":    {checkup: withKey, dataset: "own"},
		"own key, other data":  {checkup: withKey, dataset: "other", want: true},
		"no key, public data":  {checkup: withoutKey, dataset: public},
		"no key, secret data":  {checkup: withoutKey, dataset: "other", want: true},
		"no keys reported":     {dataset: "other"},
	} {
		in := Input{View: maskedView{fingerprint: c.dataset}}
		in.Facts.Checkups = map[string]wire.Checkup{"c2": c.checkup}
		got := false
		findMissingMaskKeys(in, func(string, problem) { got = true })
		if got != c.want {
			t.Errorf("%s: fires = %t, want %t", name, got, c.want)
		}
	}
}
