package mlflow

import "slices"

// CallPatterns returns the patterns of the calls that share the route /api/.
func (s *Service) CallPatterns() []string {
	var patterns []string
	for pattern := range s.sharedCalls() {
		patterns = append(patterns, pattern)
	}
	slices.Sort(patterns)
	return patterns
}
