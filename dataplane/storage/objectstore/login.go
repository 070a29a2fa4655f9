package objectstore

import (
	"cmp"
	"errors"
	"net"
	"net/http"
	"strings"

	"github.com/aws/smithy-go"

	"cohort/dataplane/table/value"
)

// A client gets its credentials before its first request. They come from the environment, or from a service such as AWS
// STS, Microsoft Entra or a virtual machine's metadata service.

// leaveUnsigned is the signer that adds no credentials.
func leaveUnsigned(*http.Request, []byte) error { return nil }

// temporaryLoginError returns the error for credentials that are temporarily unavailable.
func temporaryLoginError(why string) *Error {
	return &Error{Kind: Busy, Text: "this worker cannot get credentials at the moment: " + why}
}

// awsLoginError returns the error for AWS credentials that were not found or not issued.
func awsLoginError(err error) *Error {
	var answered interface{ HTTPStatusCode() int }
	code := ""
	text := ""
	status := 0
	if refused, ok := errors.AsType[smithy.APIError](err); ok {
		code = refused.ErrorCode()
		text = strings.Trim(refused.ErrorCode()+": "+refused.ErrorMessage(), ": ")
	}
	if errors.As(err, &answered) {
		status = answered.HTTPStatusCode()
	}
	_, isNet := errors.AsType[net.Error](err)
	switch {
	case kindOf(status, code) == Busy, status == 0 && isNet:
		return temporaryLoginError(cmp.Or(value.OneLine(text), connectionError(err).Text))
	case code == "":
		return &Error{Kind: NoLogin, Text: "there are no AWS credentials"}
	}
	return &Error{Kind: Denied, Text: value.OneLine(text)}
}

// tokenRefusal returns the error for an unsuccessful response from a token service.
func tokenRefusal(response *http.Response) *Error {
	text := "the token service responded with " + response.Status
	if kindOf(response.StatusCode, "") == Busy {
		return temporaryLoginError(text)
	}
	return &Error{Kind: Denied, Text: text}
}
