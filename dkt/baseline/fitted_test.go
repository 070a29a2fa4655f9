package baseline

import "testing"

func TestDecode_RestoresTheMetrics(t *testing.T) {
	train, test, o := simulateSets(t, 20)
	want, err := Regression(train, test, o)
	if err != nil {
		t.Fatal(err)
	}
	decoded, err := Decode(Fit(train, o).Encode(), o)
	if err != nil {
		t.Fatal(err)
	}
	got, err := decoded.Score(test)
	if err != nil || got != want {
		t.Errorf("got %+v and error %v, want %+v", got, err, want)
	}
}

func TestDecode_RejectsAWrongLength(t *testing.T) {
	o := Options{Skills: 3, Items: 5}
	size := weightBytes * o.weights()
	for _, wrong := range []int{0, size - weightBytes, size - 1, size + 1, size + weightBytes} {
		if _, err := Decode(make([]byte, wrong), o); err == nil {
			t.Errorf("%d bytes were accepted, want only %d", wrong, size)
		}
	}
}
