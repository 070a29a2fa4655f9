//go:build deep

package vector

import "testing"

func TestActivations_MatchPortablePathOnAllInputs(t *testing.T) {
	for part := range uint64(2) {
		t.Run([]string{"positive", "negative"}[part], func(t *testing.T) {
			t.Parallel()
			holdActivations(t, part<<31, (part+1)<<31, 1)
		})
	}
}
