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

	"cohort/dataplane/table/value"

	awsretry "github.com/aws/aws-sdk-go-v2/aws/retry"
)

// Error is a request that failed.
type Error struct {
	Kind Kind
	// Text is what the service has answered, or why it was not reached: one line without URLs.
	Text  string
	code  string        // of the service; empty: it has none
	after time.Duration // how long the service asks to wait; 0: it does not say
}

func (e *Error) Error() string { return e.Text }

// Kind says what can be done about an Error.
type Kind int

// The kinds of errors.
const (
	Refused     Kind = iota // for another reason than those below
	Busy                    // or not reachable, or broken: the same request may succeed later
	NoLogin                 // the environment has no credentials
	Denied                  // to the credentials of the environment
	OtherRegion             // the bucket is of another region
	NoBucket
	NoObject
	Changed  // the object has another version
	Archived // the object has to be restored before it can be read
)

// kinds has the error codes that say more than the status.
var kinds = map[string]Kind{ //nolint:gochecknoglobals // constant
	"NoSuchBucket":                       NoBucket,
	"ContainerNotFound":                  NoBucket,
	"BlobArchived":                       Archived,
	"InvalidAuthenticationInfo":          Denied,
	"InvalidObjectState":                 Archived,
	"RequestTimeout":                     Busy,
	"IDPCommunicationError":              Busy, // of AWS STS
	"InvalidAccessKeyId":                 Denied,
	"SignatureDoesNotMatch":              Denied,
	"ExpiredToken":                       Denied,
	"InvalidToken":                       Denied,
	"InvalidPart":                        Refused, // these three can arrive with status 200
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

// maxAnswerBytes is how much of the text of a refusal is read.
const maxAnswerBytes = 64 << 10

// errorOfAnswer returns the error for a response that is no success, and closes it.
func errorOfAnswer(answer *http.Response) *Error {
	text, _ := io.ReadAll(io.LimitReader(answer.Body, maxAnswerBytes)) // the status alone will do
	_ = answer.Body.Close()                                            // read only
	var inXML struct{ Code, Message string }
	var inJSON struct{ Error struct{ Message string } }
	if json.Unmarshal(text, &inJSON) != nil {
		_ = xml.Unmarshal(text, &inXML) // what is neither has no code
	}
	inAzure := answer.Header.Get("X-Ms-Error-Code") // the message has only ids and times besides
	said := strings.Trim(inXML.Code+": "+inXML.Message, ": ")
	said = cmp.Or(inAzure, said, inJSON.Error.Message, http.StatusText(answer.StatusCode))
	code := cmp.Or(inAzure, inXML.Code)
	return &Error{
		Kind: kindOf(answer.StatusCode, code), Text: value.OneLine(fmt.Sprintf("%d: %s", answer.StatusCode, said)),
		code: code, after: retryAfter(answer.Header),
	}
}

// retryAfter returns how long a service asks to wait; 0: it does not say, or names a date.
func retryAfter(h http.Header) time.Duration {
	if ms, err := strconv.Atoi(h.Get("X-Ms-Retry-After-Ms")); err == nil {
		return time.Duration(ms) * time.Millisecond
	}
	seconds, _ := strconv.Atoi(h.Get("Retry-After"))
	return time.Duration(seconds) * time.Second
}

// connectionError returns the error for a request without an answer.
func connectionError(err error) *Error {
	if request, ok := errors.AsType[*url.Error](err); ok {
		err = request.Err // the outer error repeats the URL
	}
	return &Error{Kind: Busy, Text: value.OneLine(err.Error())}
}

func cancellationError(ctx context.Context) error {
	return fmt.Errorf("request to a bucket: %w", context.Cause(ctx))
}

// aboutBucket returns the error of a request that needs no existing object: what is not found is the
// bucket, unless a code says that it is something else, such as the user.
func aboutBucket(err error) error {
	if e, ok := errors.AsType[*Error](err); ok && e.Kind == NoObject {
		e.Kind = NoBucket
		if e.code != "" {
			e.Kind = Refused
		}
	}
	return err
}
