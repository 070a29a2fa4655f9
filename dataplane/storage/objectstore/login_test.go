package objectstore

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"
	"golang.org/x/oauth2"
)

// answered returns the error that the AWS SDK produces for an error response from a credentials service.
func answered(status int, err error) error {
	return &smithy.OperationError{ServiceID: "STS", OperationName: "AssumeRole", Err: &smithyhttp.ResponseError{
		Response: &smithyhttp.Response{Response: &http.Response{StatusCode: status}}, Err: err,
	}}
}

func TestLoginError_DistinguishesMissingRejectedAndTemporary(t *testing.T) {
	refused := &url.Error{Op: "Get", URL: "http://token.example/SECRET", Err: &net.OpError{Op: "dial", Net: "tcp", Err: errors.New("connection refused")}}
	response := func(status string, code int) *http.Response { return &http.Response{Status: status, StatusCode: code} }
	for name, c := range map[string]struct {
		err  *Error
		kind Kind
		says string
	}{
		"aws_none":         {awsLoginError(errors.New("no EC2 IMDS role found, access disabled")), NoLogin, ""},
		"aws_no_role":      {awsLoginError(answered(404, errors.New("request to EC2 IMDS failed"))), NoLogin, ""},
		"aws_denied":       {awsLoginError(answered(403, &smithy.GenericAPIError{Code: "AccessDenied"})), Denied, "AccessDenied"},
		"aws_bad_token":    {awsLoginError(answered(400, &smithy.GenericAPIError{Code: "InvalidIdentityToken"})), Denied, "InvalidIdentityToken"},
		"aws_throttled":    {awsLoginError(answered(400, &smithy.GenericAPIError{Code: "Throttling", Message: "Rate exceeded"})), Busy, "cannot get credentials at the moment: Throttling: Rate exceeded"},
		"aws_web_identity": {awsLoginError(answered(400, &smithy.GenericAPIError{Code: "IDPCommunicationError"})), Busy, "IDPCommunicationError"},
		"aws_broken":       {awsLoginError(answered(503, errors.New("no body"))), Busy, "cannot get credentials at the moment"},
		"aws_unreachable":  {awsLoginError(fmt.Errorf("get credentials: %w", &smithyhttp.RequestSendError{Err: refused})), Busy, "connection refused"},
		"azure_none":       {azureLoginError(azidentity.NewCredentialUnavailableError("DefaultAzureCredential: failed to acquire a token.\nAttempted credentials:\n\tx")), NoLogin, ""},
		"azure_denied":     {azureLoginError(&azidentity.AuthenticationFailedError{RawResponse: response("401 Unauthorized", 401)}), Denied, "responded with 401 Unauthorized"},
		"azure_busy":       {azureLoginError(&azidentity.AuthenticationFailedError{RawResponse: response("429 Too Many Requests", 429)}), Busy, "responded with 429"},
		"azure_no_answer":  {azureLoginError(&azidentity.AuthenticationFailedError{}), Busy, "not reachable"},
		"google_denied":    {googleLoginError(&url.Error{Op: "Get", Err: &oauth2.RetrieveError{Response: response("400 Bad Request", 400)}}), Denied, "responded with 400"},
		"google_busy":      {googleLoginError(&url.Error{Op: "Get", Err: &oauth2.RetrieveError{Response: response("503 Service Unavailable", 503)}}), Busy, "responded with 503"},
		"google_no_answer": {googleLoginError(refused), Busy, "connection refused"},
	} {
		if c.err.Kind != c.kind || !strings.Contains(c.err.Text, c.says) || strings.Contains(c.err.Text, "SECRET") || strings.Contains(c.err.Text, "\n") {
			t.Errorf("%s: kind %d, %q", name, c.err.Kind, c.err.Text)
		}
	}
}
