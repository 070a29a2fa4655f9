package evaluate

// selectWhere returns values[k] for each k whose keys[k] is key. It allocates only the result, because these copies of the test
// answers determine the peak memory of a pipeline.
func selectWhere[T any, K comparable](values []T, keys []K, key K) []T {
	count := 0
	for _, other := range keys {
		if other == key {
			count++
		}
	}
	selected := make([]T, 0, count)
	for k, other := range keys {
		if other == key {
			selected = append(selected, values[k])
		}
	}
	return selected
}
