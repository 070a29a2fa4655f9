package value

import (
	"math"
	"testing"
)

func TestAppendFloat_OmitsExponentAndZeroDecimals(t *testing.T) {
	t.Parallel()
	for v, want := range map[float64]string{
		math.Copysign(0, -1): "0", 1e15: "1000000000000000", 0.1: "0.1", -7: "-7", 1e-7: "0.0000001", math.Inf(1): "+Inf", 1 << 53: "9007199254740992",
	} {
		if got := string(AppendFloat(nil, v, 64)); got != want {
			t.Errorf("%g is %s", v, got)
		}
	}
	if got := string(AppendFloat(nil, math.NaN(), 64)); got != "NaN" {
		t.Error(got)
	}
}
