package kafka

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"

	awsconfig "github.com/aws/aws-sdk-go-v2/config"
	"github.com/twmb/franz-go/pkg/sasl"
	saslaws "github.com/twmb/franz-go/pkg/sasl/aws"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	saslplain "github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"cohort/dataplane"
	"cohort/dataplane/settings"
	"cohort/dataplane/storage/secret"
)

// loadTLS returns the TLS settings of a job file.
func loadTLS(s settings.TLS) (*tls.Config, error) {
	fault := func(key string, err error) error { return secret.InputError("source.kafka.tls."+key, err) }
	config := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: s.ServerName}
	if s.CA != "" {
		pem, err := os.ReadFile(s.CA)
		if err != nil {
			return nil, fault("ca", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fault("ca", errors.New(s.CA+" contains no PEM certificate"))
		}
	}
	if s.Cert != "" {
		pair, err := tls.LoadX509KeyPair(s.Cert, s.Key)
		if err != nil {
			return nil, fault("cert", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// openLogin returns the SASL mechanism for a job file's settings, after resolving its secrets.
func openLogin(s settings.SASL) (sasl.Mechanism, error) {
	switch s.Mechanism {
	case settings.SASLOAuth:
		return tokenLogin(s.Token, s.Extensions.All())
	case settings.SASLAWS:
		return awsLogin()
	}
	user, err := secret.ResolveSetting("source.kafka.sasl.user", s.User)
	if err != nil {
		return nil, err
	}
	password, err := secret.ResolveSetting("source.kafka.sasl.password", s.Password)
	if err != nil {
		return nil, err
	}
	switch s.Mechanism {
	case "plain":
		return saslplain.Auth{User: user, Pass: password}.AsMechanism(), nil
	case "scram-sha-256":
		return scram.Auth{User: user, Pass: password}.AsSha256Mechanism(), nil
	case "scram-sha-512":
		return scram.Auth{User: user, Pass: password}.AsSha512Mechanism(), nil
	}
	return nil, &dataplane.InputError{
		File: "source.kafka.sasl.mechanism",
		Text: fmt.Sprintf("%q is not known to this worker", cmp.Or(s.Mechanism, "none")),
	}
}

// tokenLogin returns a bearer token mechanism (RFC 7628). It reads the token for each new connection, because tokens
// expire and their files are rewritten.
func tokenLogin(ref string, extensions map[string]string) (sasl.Mechanism, error) {
	const key = "source.kafka.sasl.token"
	if _, err := secret.ResolveSetting(key, ref); err != nil {
		return nil, err
	}
	return oauth.Oauth(func(context.Context) (oauth.Auth, error) {
		token, err := secret.ResolveSetting(key, ref)
		return oauth.Auth{Token: token, Extensions: extensions}, err
	}), nil
}

// errNoAWSLogin means that no provider in the AWS SDK's default chain returned credentials. It may be temporary,
// because some providers use the network.
var errNoAWSLogin = errors.New("kafka: this worker's environment has no AWS credentials (variables, profile, web identity or role)")

// awsLogin returns the Amazon MSK IAM mechanism, using the AWS credentials in the worker's environment.
func awsLogin() (sasl.Mechanism, error) {
	config, err := awsconfig.LoadDefaultConfig(context.Background()) // only reads environment variables and files, so it needs no timeout
	if err != nil {
		return nil, &dataplane.InputError{File: "source.kafka.sasl.mechanism", Text: "the AWS settings of this worker cannot be read: " + err.Error()}
	}
	return mskLogin{saslaws.ManagedStreamingIAM(func(ctx context.Context) (saslaws.Auth, error) {
		c, err := config.Credentials.Retrieve(ctx) // the SDK caches the credentials until they expire
		if err != nil {
			return saslaws.Auth{}, errNoAWSLogin
		}
		return saslaws.Auth{AccessKey: c.AccessKeyID, SecretKey: c.SecretAccessKey, SessionToken: c.SessionToken}, nil
	})}, nil
}

// mskLogin wraps the MSK mechanism to give a helpful error if the login request cannot be signed.
type mskLogin struct{ sasl.Mechanism }

func (l mskLogin) Authenticate(ctx context.Context, host string) (sasl.Session, []byte, error) {
	session, first, err := l.Mechanism.Authenticate(ctx, host)
	if err != nil && !errors.Is(err, errNoAWSLogin) {
		err = &dataplane.InputError{File: "source.kafka.sasl.mechanism", Text: "the AWS region cannot be derived from the broker names: set AWS_REGION in the worker's environment"}
	}
	return session, first, err
}
