package quality

import "slices"

// SuspectsOtherRecords reports whether the dataset has failed because rows lack the values of an answer. Such rows may be
// other events, such as logins. r is the result of Finish.
func (c *Check) SuspectsOtherRecords(r *Report) bool {
	hasFailed := func(name string) bool {
		return slices.ContainsFunc(r.Gates, func(g Gate) bool { return g.Name == name && g.Status == Failed })
	}
	rows := c.in.Counts.Kept + c.in.Counts.Rejected
	var empty int64
	for _, n := range c.rejects.empty {
		empty += n
	}
	if hasFailed("completeness") && 2*empty > c.rejects.n {
		return true
	}
	unskilled := c.in.countUnskilled()
	return hasFailed("nulls") && ratioOf(empty+unskilled, rows+unskilled) > c.in.Spec.Nulls
}
