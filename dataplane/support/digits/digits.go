// Package digits formats counts for people.
package digits

import "fmt"

// Group formats a number with thousands separators: 1,234,567.
func Group[N int | int64](n N) string {
	s := fmt.Sprint(n)
	for k := len(s) - 3; k > 0 && s[k-1] != '-'; k -= 3 {
		s = s[:k] + "," + s[k:]
	}
	return s
}
