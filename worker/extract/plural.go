package extract

import "fmt"

// inflectFor returns the words that agree with a count.
func inflectFor(n int64, singular, plural string) string {
	if n == 1 {
		return singular
	}
	return plural
}

// formatCount formats a count with the words that agree with it: "1 row contradicts", "2 rows contradict".
func formatCount(n int64, singular, plural string) string {
	return fmt.Sprintf("%d %s", n, inflectFor(n, singular, plural))
}

// formatAnswersHave returns "1 answer has" or "2 answers have".
func formatAnswersHave(n int64) string { return formatCount(n, "answer has", "answers have") }
