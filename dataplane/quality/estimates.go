package quality

import "math"

func meanOf(all []*newAnswer, value func(*newAnswer) float64) float64 {
	sum := 0.0
	for _, a := range all {
		sum += value(a)
	}
	return sum / float64(len(all))
}

// ratioEstimate estimates a mean or a regression slope of outcomes, as a ratio of two sums over students.
type ratioEstimate struct {
	ratioTerm
	students []ratioTerm
}

type ratioTerm struct{ sum, weight float64 }

func (r *ratioEstimate) add(sum, weight float64) {
	r.students = append(r.students, ratioTerm{sum, weight})
	r.sum += sum
	r.weight += weight
}

func (r *ratioEstimate) value() float64 { return r.sum / r.weight }

// standardError is clustered by student, because a student's answers are correlated. It is at least the error of
// independent coin flips, because a few students can agree by chance.
func (r *ratioEstimate) standardError() float64 {
	squares := 0.0
	for _, s := range r.students {
		d := s.sum - float64(r.value()*s.weight)
		squares += float64(d * d)
	}
	n := float64(len(r.students))
	return math.Sqrt(max(squares*n/(n-1), r.weight/4)) / r.weight
}

// correlation accumulates Pearson's correlation coefficient.
type correlation struct{ n, x, y, xx, xy, yy float64 }

func (c *correlation) add(x, y float64) {
	c.n++
	c.x += x
	c.y += y
	c.xx += float64(x * x)
	c.xy += float64(x * y)
	c.yy += float64(y * y)
}

// value returns 0 if either variable is constant.
func (c *correlation) value() float64 {
	xx := c.xx - c.x*c.x/c.n
	yy := c.yy - c.y*c.y/c.n
	if min(xx, yy) < minSpread {
		return 0
	}
	return (c.xy - c.x*c.y/c.n) / math.Sqrt(xx*yy)
}

// criticalValue returns the correlation at which Student's t statistic equals t.
func (c *correlation) criticalValue(t float64) float64 { return t / math.Sqrt(c.n-2+float64(t*t)) }

// minSpread is the sum of squares below which a variable is constant, apart from rounding errors.
const minSpread = 1e-6
