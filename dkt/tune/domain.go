package tune

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"

	"cohort/kernels"
)

// Check returns an error that lists everything invalid about p.
func (p Param) Check() error {
	var faults []error
	need := func(ok bool, format string, args ...any) {
		if !ok {
			faults = append(faults, fmt.Errorf("space: "+p.Name+": "+format, args...))
		}
	}
	if len(p.Values) > 0 {
		need(p.Low == 0 && p.High == 0 && p.Step == 0 && !p.Log && !p.Int && p.Multiple == 0, "both values and a range are set")
		return errors.Join(faults...)
	}
	finite := math.Abs(p.Low) <= 0x1p53 && math.Abs(p.High) <= 0x1p53 // false for NaN
	need(finite && p.Low <= p.High, "the range from %g to %g is not valid", p.Low, p.High)
	need(p.Step >= 0 && p.Step <= 0x1p53, "the step is %g; it must be from 0 to 2^53", p.Step)
	need(p.Step == 0 || (p.High-p.Low)/p.Step <= 1<<31, "the range has more than 2^31 steps of %g; use a larger step", p.Step)
	need(!p.Log || p.Low > 0, "a logarithmic range cannot start at %g", p.Low)
	need(!p.Log || p.Step == 0 || (p.Int && p.Step == 1), "a logarithmic range cannot have a step")
	if p.Multiple != 0 {
		need(p.Int && p.Multiple > 0 && int64(p.Low)%int64(p.Multiple) == 0,
			"a range of the multiples of %d must be an integer range that starts at such a multiple", p.Multiple)
	}
	if p.Int {
		need(math.Floor(p.Low) == p.Low && math.Floor(p.High) == p.High && math.Floor(p.Step) == p.Step,
			"the integer range from %g to %g with step %g is not valid", p.Low, p.High, p.Step)
	}
	return errors.Join(faults...)
}

// domain is a hyperparameter as the samplers see it. A value is a float64 that holds either an index into Values or the
// number itself. Numbers are searched on a logarithmic scale if Log is set, and on a linear scale otherwise. The fields
// from and to are the bounds on that scale. They extend half a step beyond Low and High, so that the end points are as
// likely as other values.
type domain struct {
	Param
	from, to float64
}

// newDomain returns the domain of p. It lowers High to the last value that is a whole number of steps from Low.
func newDomain(p Param) domain {
	d := domain{Param: p}
	if p.Int && p.Step == 0 {
		d.Step = 1
	}
	if p.Multiple > 0 {
		d.Step = leastCommonMultiple(d.Step, float64(p.Multiple))
	}
	if d.Step > 0 {
		steps := math.Floor(float64((p.High-p.Low)/d.Step) + 1e-9)
		d.High = d.at(int(steps))
	}
	d.from, d.to = d.Low-float64(d.Step/2), d.High+float64(d.Step/2)
	if p.Log {
		d.from, d.to = kernels.Log(d.from), kernels.Log(d.to)
	}
	return d
}

// leastCommonMultiple returns the least common multiple of two positive whole numbers.
func leastCommonMultiple(a, b float64) float64 {
	divisor, rest := int64(a), int64(b)
	for rest > 0 {
		divisor, rest = rest, divisor%rest
	}
	return float64(a / float64(divisor) * b)
}

func (s Study) domains() []domain {
	all := make([]domain, len(s.Space))
	for k, p := range s.Space {
		all[k] = newDomain(p)
	}
	return all
}

// isChoice reports whether the hyperparameter is categorical, that is, one of a list of Values.
func (d domain) isChoice() bool { return len(d.Values) > 0 }

// count returns the number of values, or 0 if there are infinitely many.
func (d domain) count() int {
	switch {
	case d.isChoice():
		return len(d.Values)
	case d.Step > 0:
		return int(math.Floor(float64((d.High-d.Low)/d.Step)+0.5)) + 1
	case d.Low == d.High:
		return 1
	}
	return 0
}

// at returns the domain's kth value, for 0 ≤ k < d.count(). Values with a step are rounded to twelve digits, so that
// three steps of 0.1 give 0.3.
func (d domain) at(k int) float64 {
	if d.isChoice() {
		return float64(k)
	}
	x := d.Low + float64(float64(k)*d.Step)
	if d.Int || d.Step == 0 {
		return x
	}
	short, err := strconv.ParseFloat(strconv.FormatFloat(x, 'g', 12, 64), 64)
	if err != nil {
		return x
	}
	return short
}

// scaled converts a number to the scale of the search.
func (d domain) scaled(x float64) float64 {
	if d.Log {
		return kernels.Log(x)
	}
	return x
}

// nearest converts x from the search scale and returns the nearest value in the domain.
func (d domain) nearest(x float64) float64 {
	if d.Log {
		x = kernels.Exp(x)
	}
	if d.Step > 0 {
		k := math.Floor(float64((x-d.Low)/d.Step) + 0.5)
		return d.at(int(min(max(k, 0), float64(d.count()-1))))
	}
	return min(max(x, d.Low), d.High)
}

// isDiscrete reports whether the numbers have a step on a linear scale. Integers on a logarithmic scale are searched as
// if they were continuous.
func (d domain) isDiscrete() bool { return d.Step > 0 && !d.Log }

// toJSON returns a value as JSON.
func (d domain) toJSON(x float64) json.RawMessage {
	switch {
	case d.isChoice():
		return d.Values[int(x)]
	case d.Int:
		return strconv.AppendInt(nil, int64(x), 10)
	}
	text, err := json.Marshal(x)
	if err != nil {
		return json.RawMessage("null") // unreachable: a domain's numbers are finite
	}
	return text
}
