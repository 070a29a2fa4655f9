package metric

// Part computes the metrics of the answers k for which in[k] is true. z, right and in must have the same length.
func Part(z []float32, right []uint8, in []bool) (Binary, error) {
	n := 0
	for _, yes := range in {
		if yes {
			n++
		}
	}
	some := make([]float32, 0, n)
	are := make([]uint8, 0, n)
	for k, yes := range in {
		if yes {
			some = append(some, z[k])
			are = append(are, right[k])
		}
	}
	return Compute(some, are)
}
