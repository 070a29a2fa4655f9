package value

import (
	"math"
	"testing"
	"time"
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

func TestAppendTime_KeepsMicrosecondsAndDropsNanoseconds(t *testing.T) {
	t.Parallel()
	for want, in := range map[string]time.Time{
		"2026-03-01T09:05:00":        time.Date(2026, 3, 1, 10, 5, 0, 999, time.FixedZone("CET", 3600)),
		"2026-03-01T09:05:00.12":     time.Date(2026, 3, 1, 9, 5, 0, 120_000_000, time.UTC),
		"1969-12-31T23:59:59.999999": time.Unix(0, -1),
		"-0044-03-15T12:00:00.00001": time.Date(-44, 3, 15, 12, 0, 0, 10_500, time.UTC),
		"12026-03-01T09:05:00":       time.Date(12026, 3, 1, 9, 5, 0, 0, time.UTC),
	} {
		if got := string(AppendTime(nil, in)); got != want+"Z" {
			t.Errorf("AppendTime(%v) = %q, want %q", in, got, want+"Z")
		}
		if got := string(AppendLocalTime([]byte("at "), in)); got != "at "+want {
			t.Errorf("AppendLocalTime(%v) = %q, want %q", in, got, "at "+want)
		}
	}
}
