package kafka

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"cohort/dataplane"
	"cohort/dataplane/settings"
)

// explainError converts a client error into a single line without addresses or user names. It returns an *InputError if
// retrying will not help.
func (k *Source) explainError(err error) error {
	var input *dataplane.InputError
	if errors.As(err, &input) || errors.Is(err, context.Canceled) {
		return err
	}
	var shards *kadm.ShardErrors
	if errors.As(err, &shards) && len(shards.Errs) > 0 {
		err = shards.Errs[0].Err
	}
	var broker *kerr.Error
	if errors.As(err, &broker) {
		return k.brokerRefusal(broker)
	}
	if reason := badConnection(err); reason != nil {
		return reason
	}
	k.mu.Lock()
	refused := k.connectErr
	k.mu.Unlock()
	if refused != nil {
		if errors.As(refused, &input) || errors.Is(refused, errNoAWSLogin) {
			return refused
		}
		if errors.As(refused, &broker) {
			return k.brokerRefusal(broker)
		}
		if reason := badConnection(refused); reason != nil {
			return reason
		}
		if err = refused; k.login.Mechanism != "" && errors.Is(err, io.EOF) {
			return errors.New("kafka: the broker closed the connection during login: check source.kafka.sasl" + k.missingTLS())
		}
	}
	return fmt.Errorf("kafka: no broker in source.kafka.brokers responds (%s)", noResponseReason(err))
}

// brokerRefusal returns the error for an error code of a broker.
func (k *Source) brokerRefusal(err *kerr.Error) error {
	switch err.Code {
	case kerr.SaslAuthenticationFailed.Code:
		return k.loginRefusal()
	case kerr.UnsupportedSaslMechanism.Code, kerr.IllegalSaslState.Code:
		return &dataplane.InputError{File: "kafka", Text: "login refused (SASL): the brokers do not accept source.kafka.sasl.mechanism" + k.missingTLS()}
	case kerr.TopicAuthorizationFailed.Code, kerr.ClusterAuthorizationFailed.Code:
		return &dataplane.InputError{File: "kafka", Text: "the user is not authorized to read a topic in source.kafka.topics (" + err.Message + ")"}
	}
	return fmt.Errorf("kafka: the broker returned %w", err)
}

// loginRefusal returns the error for credentials that the brokers reject.
func (k *Source) loginRefusal() error {
	text := "the user or password in source.kafka.sasl is wrong"
	switch k.login.Mechanism {
	case settings.SASLOAuth:
		text = "the token of source.kafka.sasl.token is not valid or has expired, or source.kafka.sasl.extensions is missing or wrong"
	case settings.SASLAWS:
		text = "the AWS credentials of this worker have expired, or are not authorized to connect to this cluster (kafka-cluster:Connect)"
	}
	text = "login refused (SASL): " + text + k.missingTLS()
	if t := k.login.Token; strings.HasPrefix(t, "file:") || strings.HasPrefix(t, "vault:") {
		return errors.New("kafka: " + text) // retryable, because the secret may soon hold a new token
	}
	return &dataplane.InputError{File: "kafka", Text: text}
}

// missingTLS returns a hint to append to login errors if the mechanism usually requires TLS and TLS is disabled.
func (k *Source) missingTLS() string {
	if m := k.login.Mechanism; k.overTLS || (m != settings.SASLOAuth && m != settings.SASLAWS) {
		return ""
	}
	return "; brokers usually accept " + k.login.Mechanism + " over TLS only: see source.kafka.tls.enabled"
}

// badConnection returns a user-facing error if err shows that a connection was made but is unusable, for example
// because the TLS handshake failed. Otherwise it returns nil.
func badConnection(err error) error {
	var (
		certificate *tls.CertificateVerificationError
		authority   x509.UnknownAuthorityError
		host        x509.HostnameError
		remote      *net.OpError
		record      tls.RecordHeaderError
		first       *kgo.ErrFirstReadEOF
	)
	tlsFault := func(text string) error { return &dataplane.InputError{File: "kafka", Text: "TLS failed: " + text} }
	switch {
	case errors.As(err, &host):
		return tlsFault("the broker's certificate is for another host; see source.kafka.tls.server_name")
	case errors.As(err, &authority):
		return tlsFault("the broker's certificate is not signed by a CA in source.kafka.tls.ca")
	case errors.As(err, &certificate):
		return tlsFault(certificate.Err.Error())
	case errors.As(err, &remote) && remote.Op == "remote error": // this is how crypto/tls reports an alert
		return tlsFault("the broker refused the connection: " + remote.Err.Error())
	case errors.As(err, &record):
		return tlsFault("the broker does not use TLS on this port")
	case strings.Contains(err.Error(), "tls alert record"): // the client has no type for this error
		return tlsFault("the broker requires TLS; see source.kafka.tls.enabled")
	case strings.Contains(err.Error(), "HTTP response"):
		return &dataplane.InputError{File: "kafka", Text: "source.kafka.brokers points to a web server, not a broker"}
	case errors.As(err, &first):
		return errors.New("kafka: the broker closed the connection immediately: check the TLS and login settings (source.kafka.tls, source.kafka.sasl)")
	}
	return nil
}

// noResponseReason describes why a server did not respond, without revealing addresses.
func noResponseReason(err error) string {
	var (
		system *os.SyscallError
		name   *net.DNSError
		netErr net.Error
	)
	switch {
	case errors.As(err, &system):
		return system.Err.Error()
	case errors.As(err, &name):
		return "no such host"
	case errors.Is(err, context.DeadlineExceeded), errors.As(err, &netErr) && netErr.Timeout():
		return "timed out"
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, net.ErrClosed):
		return "the connection was closed"
	}
	return "no connection"
}
