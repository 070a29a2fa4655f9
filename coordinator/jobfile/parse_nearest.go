package jobfile

import "slices"

// maxTypo is the maximum length in bytes of a word that Nearest compares. The limit exists because a comparison takes
// quadratic time.
const maxTypo = 128

// Nearest returns the known word that is most similar to word, or "" if none is similar enough. At most a third of the
// letters may differ, or one letter in a short word, but never all letters.
func Nearest(word string, known []string) string {
	if len(word) > maxTypo {
		return ""
	}
	best := ""
	bestDistance := max(1, len(word)/3) + 1
	for _, k := range known {
		if len(k) >= len(word)+bestDistance {
			continue // the difference in length alone is too large
		}
		if n := editDistance(word, k); n < bestDistance && n < max(len(word), len(k)) {
			best = k
			bestDistance = n
		}
	}
	return best
}

// editDistance returns the number of insertions, deletions, substitutions and swaps of adjacent letters that turn a
// into b.
func editDistance(a, b string) int {
	var before []int
	last := make([]int, len(b)+1)
	row := make([]int, len(b)+1)
	for j := range last {
		last[j] = j
	}
	for i := 1; i <= len(a); i++ {
		row[0] = i
		for j := 1; j <= len(b); j++ {
			cost := 1
			if a[i-1] == b[j-1] {
				cost = 0
			}
			row[j] = min(last[j]+1, row[j-1]+1, last[j-1]+cost)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				row[j] = min(row[j], before[j-2]+1)
			}
		}
		before = last
		last = row
		row = slices.Clone(before)
	}
	return last[len(b)]
}
