package secret

import (
	"errors"
	"net/http"
	"testing"
)

func TestCheckStatus_ClassifiesRetryableStatuses(t *testing.T) {
	t.Parallel()
	for status, later := range map[int]bool{
		http.StatusPreconditionFailed: true, http.StatusTooManyRequests: true, http.StatusBadGateway: true, http.StatusServiceUnavailable: true,
		http.StatusBadRequest: false, http.StatusForbidden: false, http.StatusNotFound: false,
	} {
		if err := checkStatus(status, "app/db"); errors.Is(err, ErrUnavailable) != later {
			t.Errorf("status %d: %v", status, err)
		}
	}
}
