package wire

import "net/http"

// Status returns the HTTP status for the error code.
func (c Code) Status() int {
	switch c {
	case OK:
		return http.StatusOK
	case CodeInvalid:
		return http.StatusBadRequest
	case CodeGate:
		return http.StatusPreconditionFailed
	case CodeNotFound:
		return http.StatusNotFound
	case CodeMethod:
		return http.StatusMethodNotAllowed
	case CodeConflict, CodeRolledBack, CodePostponed, CodeOlderRun:
		return http.StatusConflict
	case CodeDenied:
		return http.StatusForbidden
	case CodeUnauthenticated:
		return http.StatusUnauthorized
	case CodeTooMany:
		return http.StatusTooManyRequests
	case CodeNoLeader:
		return http.StatusServiceUnavailable
	case CodeInternal:
	}
	return http.StatusInternalServerError
}
