package tune

import (
	"bytes"
	"encoding/json"
	"math"
	"slices"
)

// Setting is the baseline's value of one hyperparameter.
type Setting struct {
	Value json.RawMessage // encoded like Param.Values
	// Automatic means that the trial derives the value itself, so its Action has no value for the hyperparameter. Value is
	// then a typical result, which stands for the setting in the space. An automatic setting is not a point of a grid.
	Automatic bool
}

// baselinePoint returns the values of the baseline, or nil if one of them does not lie in its domain.
func (s Study) baselinePoint(domains []domain) (point []float64) {
	for _, d := range domains {
		setting := s.Baseline[d.Name]
		x, ok := d.find(setting.Value)
		if !ok || (setting.Automatic && s.Sampler == Grid) {
			return nil
		}
		point = append(point, x)
	}
	return point
}

// isBaseline reports whether a trial has the settings of Study.Baseline.
func (w *Walk) isBaseline(number int) bool { return number == 0 && w.baseline != nil }

// find is the inverse of toJSON. ok is false if the domain does not contain the value.
func (d domain) find(value json.RawMessage) (x float64, ok bool) {
	if d.isChoice() {
		k := slices.IndexFunc(d.Values, func(v json.RawMessage) bool { return bytes.Equal(v, value) })
		return float64(k), k >= 0
	}
	if json.Unmarshal(value, &x) != nil || x < d.Low || x > d.High {
		return 0, false
	}
	if d.Step == 0 {
		return x, true
	}
	steps := math.Floor(float64((x-d.Low)/d.Step) + 0.5)
	return x, d.at(int(steps)) == x
}

// moveToFront makes point the first of the points, if it is among them. The other points keep their order.
func moveToFront(points [][]float64, point []float64) {
	if k := slices.IndexFunc(points, func(p []float64) bool { return slices.Equal(p, point) }); k > 0 {
		copy(points[1:], points[:k])
		points[0] = point
	}
}
