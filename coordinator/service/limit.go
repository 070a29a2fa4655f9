package service

import (
	"errors"
	"net/http"
	"strconv"
)

// PageLimit returns the limit query parameter of a list route, or defaultLimit if the request has none. A value above
// maxLimit is reduced to maxLimit.
func PageLimit(r *http.Request, defaultLimit, maxLimit int) (int, error) {
	text := r.URL.Query().Get("limit")
	if text == "" {
		return defaultLimit, nil
	}
	n, err := strconv.Atoi(text) // on a range error, n is the nearest int
	if n < 1 || (err != nil && !errors.Is(err, strconv.ErrRange)) {
		return 0, Invalid("limit %.40q is invalid: it must be a whole number from 1 to %d", text, maxLimit)
	}
	return min(n, maxLimit), nil
}
