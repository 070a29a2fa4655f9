package client

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"syscall"

	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
)

// failures maps each address to the last error that a call got from that address.
type failures map[string]error

// hasUnresponsive reports whether the last try at any address was cancelled by its guard.
func (f failures) hasUnresponsive() bool {
	for _, err := range f {
		if errors.Is(err, errUnresponsive) {
			return true
		}
	}
	return false
}

// unavailable returns the error for a call that no coordinator served. The error includes the reason given by a
// coordinator that responded, and lists the addresses that did not respond.
func (f failures) unavailable(addrs []string) error {
	reason := ""
	silent := []string{}
	for _, addr := range addrs {
		var reply *wire.Error
		switch err := f[addr]; {
		case err == nil: // this call never tried the address, because a concurrent call moved on to the next one
		case errors.As(err, &reply):
			reason = reply.Message
		default:
			silent = append(silent, fmt.Sprintf("%s (%s)", addr, causeOf(err)))
		}
	}
	list := strings.Join(silent, ", ")
	switch {
	case reason == "":
		reason = phrase.NoCoordinator.Format(list)
	case list != "":
		reason += "; no response from " + list
	}
	return &wire.Error{Code: wire.CodeNoLeader, Message: reason}
}

// unknownOutcomeError is a gateway timeout (status 504) of a request that is not safe to repeat.
type unknownOutcomeError struct{ reply *wire.Error }

func (e *unknownOutcomeError) Error() string { return e.reply.Error() }

// causeOf returns the underlying cause of a transport error, without the address.
func causeOf(err error) string {
	if hasUntrustedCA(err) {
		return untrustedCA
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno.Error()
	}
	if call, ok := errors.AsType[*url.Error](err); ok {
		err = call.Err
	}
	return err.Error()
}
