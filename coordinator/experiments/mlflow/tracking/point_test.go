package tracking_test

import (
	"bytes"
	"math"
	"testing"

	"cohort/coordinator/experiments/mlflow/tracking"
)

func encodePoints(t testing.TB, points []tracking.Point) []byte {
	t.Helper()
	e, err := tracking.Change{Points: points}.Entry()
	if err != nil {
		t.Fatal(err)
	}
	_, series, _ := bytes.Cut(e.Data, []byte("\n"))
	return series
}

var somePoints = []tracking.Point{{Key: "a", Value: 2, Time: 64, Step: -1}, {Key: "b", Value: tracking.Float(math.Inf(1)), Of: &tracking.Of{Model: "m", Run: "r", Digest: "d"}}}

func TestPointEncoding_IsStable(t *testing.T) {
	const want = "\x02a\x00\x00\x00\x00\x00\x00\x00\x40\x80\x01\x01\x00" + "\x02b\x00\x00\x00\x00\x00\x00\xf0\x7f\x00\x00\x02\x02m\x02r\x00\x02d"
	if got := string(encodePoints(t, somePoints)); got != want {
		t.Errorf("%q", got)
	}
	for size := 1; size < len(want); size++ {
		if points, err := tracking.DecodePoints([]byte(want[:size]), ""); (err == nil) != (size == 14) {
			t.Errorf("%d bytes give %v, %v", size, points, err)
		}
	}
}

func FuzzDecodePoints(f *testing.F) {
	f.Add(encodePoints(f, somePoints))
	f.Add([]byte("\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"))
	f.Fuzz(func(t *testing.T, series []byte) {
		points, err := tracking.DecodePoints(series, "")
		if err != nil {
			return
		}
		encoded := encodePoints(t, points)
		if again, err := tracking.DecodePoints(encoded, ""); err != nil || !bytes.Equal(encodePoints(t, again), encoded) {
			t.Errorf("%v is read again as %v, %v", points, again, err)
		}
	})
}
