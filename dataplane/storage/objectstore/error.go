package objectstore

import (
	"cmp"
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	awsretry "github.com/aws/aws-sdk-go-v2/aws/retry"

	"cohort/dataplane/table/value"
)

// Error describes a failed request.
type Error struct {
	Kind Kind
	// Text is the service's error message, or the reason why the service was unreachable. It is one line without URLs.
	Text  string
	code  string        // the service's error code, if any
	after time.Duration // the retry delay that the service asked for, or 0
}

func (e *Error) Error() string { return e.Text }

// Kind classifies an Error, so that the caller can decide how to handle it.
type Kind int

// The kinds of errors.
const (
	Refused     Kind = iota // any reason that is not listed below
	Busy                    // the service is overloaded, unreachable or failing; a retry may succeed
	NoLogin                 // the environment has no credentials
	Denied                  // the environment's credentials are invalid or lack permission
	OtherRegion             // the bucket is in a different region
	NoBucket
	NoObject
	Changed  // the object no longer has the requested version
	Archived // the object has to be restored before it can be read
)

// kinds maps a service's error codes to kinds. For any other code, kindOf mostly goes by the HTTP status.
var kinds = map[string]Kind{ //nolint:gochecknoglobals // constant
	"NoSuchBucket":                       NoBucket,
	"ContainerNotFound":                  NoBucket,
	"BlobArchived":                       Archived,
	"InvalidAuthenticationInfo":          Denied,
	"InvalidObjectState":                 Archived,
	"RequestTimeout":                     Busy,
	"IDPCommunicationError":              Busy, // from AWS STS
	"InvalidAccessKeyId":                 Denied,
	"SignatureDoesNotMatch":              Denied,
	"ExpiredToken":                       Denied,
	"InvalidToken":                       Denied,
	"InvalidPart":                        Refused, // this code and the next two can arrive with status 200
	"InvalidPartOrder":                   Refused,
	"EntityTooSmall":                     Refused,
	"PermanentRedirect":                  OtherRegion,
	"AuthorizationHeaderMalformed":       OtherRegion,
	"IllegalLocationConstraintException": OtherRegion,
}

func kindOf(status int, code string) Kind {
	if kind, ok := kinds[code]; ok {
		return kind
	}
	if _, busy := awsretry.DefaultThrottleErrorCodes[code]; busy {
		return Busy
	}
	switch status {
	case http.StatusMovedPermanently:
		return OtherRegion
	case http.StatusUnauthorized, http.StatusForbidden:
		return Denied
	case http.StatusNotFound:
		return NoObject
	case http.StatusPreconditionFailed:
		return Changed
	case http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests:
		return Busy
	}
	if status >= http.StatusInternalServerError {
		return Busy
	}
	return Refused
}

// maxErrorBodyBytes is the maximum number of bytes that are read from an error response.
const maxErrorBodyBytes = 64 << 10

// responseError converts an unsuccessful response into an Error, and closes its body.
func responseError(response *http.Response) *Error {
	text, _ := io.ReadAll(io.LimitReader(response.Body, maxErrorBodyBytes)) // without a body, the status is enough
	_ = response.Body.Close()                                               // read only
	var inXML struct{ Code, Message string }
	var inJSON struct{ Error struct{ Message string } }
	if json.Unmarshal(text, &inJSON) != nil {
		_ = xml.Unmarshal(text, &inXML) // a body that is neither JSON nor XML yields no code
	}
	inAzure := response.Header.Get("X-Ms-Error-Code") // use only Azure's code, because its message adds just request IDs and times
	said := strings.Trim(inXML.Code+": "+inXML.Message, ": ")
	said = cmp.Or(inAzure, said, inJSON.Error.Message, http.StatusText(response.StatusCode))
	code := cmp.Or(inAzure, inXML.Code)
	return &Error{
		Kind: kindOf(response.StatusCode, code), Text: value.OneLine(fmt.Sprintf("%d: %s", response.StatusCode, said)),
		code: code, after: retryAfter(response.Header),
	}
}

// retryAfter returns the retry delay that the service asks for. It returns 0 if the header is missing or holds a date.
func retryAfter(h http.Header) time.Duration {
	if ms, err := strconv.Atoi(h.Get("X-Ms-Retry-After-Ms")); err == nil {
		return time.Duration(ms) * time.Millisecond
	}
	seconds, _ := strconv.Atoi(h.Get("Retry-After"))
	return time.Duration(seconds) * time.Second
}

// connectionError returns the error for a request that got no response.
func connectionError(err error) *Error {
	if request, ok := errors.AsType[*url.Error](err); ok {
		err = request.Err // the outer error repeats the URL
	}
	return &Error{Kind: Busy, Text: value.OneLine(err.Error())}
}

func cancellationError(ctx context.Context) error {
	return fmt.Errorf("request to a bucket: %w", context.Cause(ctx))
}

// aboutBucket corrects the kind of a 404 response to a request that needs no existing object, such as a listing.
// NoObject cannot be right there. It becomes NoBucket if the response has no error code. Otherwise the code names
// something else that is missing, such as the user, and the kind becomes Refused.
func aboutBucket(err error) error {
	if e, ok := errors.AsType[*Error](err); ok && e.Kind == NoObject {
		e.Kind = NoBucket
		if e.code != "" {
			e.Kind = Refused
		}
	}
	return err
}
