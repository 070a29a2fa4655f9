package client

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"syscall"

	"cohort/coordinator/wire"
)

// failures are why a call has failed at each address, by address.
type failures map[string]error

// unavailable returns the error of a call that no coordinator has served. It says what those know that have
// answered, and which have not.
func (f failures) unavailable(addrs []string) error {
	reason, silent := "", []string{}
	for _, addr := range addrs {
		var reply *wire.Error
		switch err := f[addr]; {
		case err == nil: // another call has moved on from it
		case errors.As(err, &reply):
			reason = reply.Message
		default:
			silent = append(silent, fmt.Sprintf("%s (%s)", addr, causeOf(err)))
		}
	}
	list := strings.Join(silent, ", ")
	switch {
	case reason == "":
		reason = "no coordinator responds: " + list
	case list != "":
		reason += "; no response from " + list
	}
	return &wire.Error{Code: wire.CodeNoLeader, Message: reason}
}

// causeOf says what broke a call, without the address.
func causeOf(err error) string {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno.Error()
	}
	if call, ok := errors.AsType[*url.Error](err); ok {
		err = call.Err
	}
	return err.Error()
}
