package kafka_test

import (
	"bytes"
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"cohort/dataplane/settings"
	"cohort/dataplane/source/kafka"
	"cohort/dataplane/source/kafka/kafkatest"
)

// Outage returns the error from Plan when the brokers are unavailable. It retries with longer timeouts until the error
// contains want, because a busy machine may need more than a second to find the cause.
func Outage(t *testing.T, spec settings.Kafka, want string) (err error) {
	t.Helper()
	for _, patience := range []time.Duration{time.Second, 10 * time.Second, time.Minute} {
		ctx, cancel := context.WithTimeout(t.Context(), patience+time.Minute)
		_, _, err = kafka.Limit(kafkatest.Open(t, spec), patience).Plan(ctx, nil)
		if ctx.Err() != nil {
			t.Errorf("Plan hangs, want an error after the timeout of %v", patience)
		}
		cancel()
		if err == nil || strings.Contains(err.Error(), want) {
			break
		}
	}
	return err
}

func TestKafka_AuthenticatesWithSecretReferences(t *testing.T) {
	const secret = "open sesame"
	t.Setenv("COHORT_TEST_USER", "reader")
	t.Setenv("COHORT_TEST_REFUSED_USER", "refused-reader")
	t.Setenv("COHORT_TEST_PASSWORD", secret)
	wrong := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(wrong, []byte("wrong sesame\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for mechanism, kafka := range map[string]string{"plain": "PLAIN", "scram-sha-256": "SCRAM-SHA-256", "scram-sha-512": "SCRAM-SHA-512"} {
		t.Run(mechanism, func(t *testing.T) {
			c, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.EnableSASL(), kfake.Superuser(kafka, "reader", secret),
				kfake.Superuser("SCRAM-SHA-256", "writer", "w"))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(c.Close)
			b := kafkatest.Connect(t, c.ListenAddrs(), kgo.SASL(scram.Auth{User: "writer", Pass: "w"}.AsSha256Mechanism()))
			b.Create(t, "a", 1)
			b.Send(t, "a", 0, kafkatest.Attempts(0, 3)...)
			spec := settings.Kafka{Brokers: b.Brokers, Topics: []string{"a"}, SASL: settings.SASL{
				Mechanism: mechanism, User: "env:COHORT_TEST_USER", Password: "env:COHORT_TEST_PASSWORD",
			}}
			s := kafkatest.Open(t, spec)
			if d := cmp.Diff(kafkatest.Answers(0, 3), kafkatest.Read(t, s, kafkatest.Plan(t, s, nil)).Events); d != "" {
				t.Error(d)
			}
			// Like old brokers, the fake broker closes the connection after a wrong password.
			spec.SASL.Password = "file:" + wrong
			kafkatest.Says(t, Outage(t, spec, "closed the connection during login"), "kafka: the broker closed the connection during login")
			// Switch to another user and count only its logins, because the client above may still be reconnecting.
			spec.SASL.User = "env:COHORT_TEST_REFUSED_USER"
			var logins atomic.Int32
			c.ControlKey(int16(kmsg.SASLAuthenticate), func(r kmsg.Request) (kmsg.Response, error, bool) { //nolint:revive // kfake dictates the order of the results
				c.KeepControl()
				if bytes.Contains(r.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes, []byte("refused-reader")) {
					logins.Add(1)
				}
				response := r.ResponseKind().(*kmsg.SASLAuthenticateResponse)
				response.ErrorCode, response.ErrorMessage = kerr.SaslAuthenticationFailed.Code, new("wrong sesame of refused-reader")
				return response, nil, true
			})
			_, _, err = kafkatest.Open(t, spec).Plan(t.Context(), nil)
			kafkatest.Refused(t, err, "kafka: login refused (SASL)")
			if strings.Contains(err.Error(), "sesame") || strings.Contains(err.Error(), "reader") {
				t.Errorf("the error reveals the credentials: %v", err)
			}
			if got := logins.Load(); got != 1 {
				t.Errorf("got %d logins, want 1: a refused login is not retried", got)
			}
			spec.SASL = settings.SASL{}
			kafkatest.Says(t, Outage(t, spec, "login"), "kafka: ", "login")
		})
	}
}

func TestKafka_ReportsMissingSecretsAndFiles(t *testing.T) {
	t.Setenv("COHORT_TEST_USER", "reader")
	id := kafkatest.NewIdentity(t)
	for name, c := range map[string]struct {
		spec settings.Kafka
		want []string
	}{
		"user":      {settings.Kafka{SASL: settings.SASL{Mechanism: "plain", User: "env:COHORT_NO_SUCH"}}, []string{"source.kafka.sasl.user", "env:COHORT_NO_SUCH"}},
		"password":  {settings.Kafka{SASL: settings.SASL{Mechanism: "plain", User: "env:COHORT_TEST_USER", Password: "hunter2"}}, []string{"source.kafka.sasl.password", "must be a reference"}},
		"mechanism": {settings.Kafka{SASL: settings.SASL{Mechanism: "md5", User: "env:COHORT_TEST_USER", Password: "file:" + id.CA}}, []string{"source.kafka.sasl.mechanism", `"md5"`}},
		"ca":        {settings.Kafka{TLS: settings.TLS{Enabled: true, CA: "/no/such.pem"}}, []string{"source.kafka.tls.ca", "/no/such.pem"}},
		"no-ca":     {settings.Kafka{TLS: settings.TLS{Enabled: true, CA: id.Key}}, []string{"source.kafka.tls.ca", "no PEM certificate"}},
		"pair":      {settings.Kafka{TLS: settings.TLS{Enabled: true, Cert: id.Cert, Key: id.CA}}, []string{"source.kafka.tls.cert"}},
	} {
		t.Run(name, func(t *testing.T) {
			c.spec.Brokers, c.spec.Topics = []string{"localhost:1"}, []string{"a"}
			_, err := kafka.Open(c.spec)
			kafkatest.Refused(t, err, c.want...)
			if strings.Contains(err.Error(), "hunter2") {
				t.Errorf("%v gives a secret away", err)
			}
		})
	}
}

func TestKafka_ConnectsOverTLS(t *testing.T) {
	t.Parallel()
	id, other := kafkatest.NewIdentity(t), kafkatest.NewIdentity(t)
	c, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.TLS(id.Config(t)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	b := kafkatest.Connect(t, c.ListenAddrs(), kgo.DialTLSConfig(id.Config(t)))
	b.Create(t, "a", 1)
	b.Send(t, "a", 0, kafkatest.Attempts(0, 3)...)
	mutual := settings.TLS{Enabled: true, CA: id.CA, Cert: id.Cert, Key: id.Key, ServerName: "localhost"}
	s := kafkatest.Open(t, settings.Kafka{Brokers: b.Brokers, Topics: []string{"a"}, TLS: mutual})
	if d := cmp.Diff(kafkatest.Answers(0, 3), kafkatest.Read(t, s, kafkatest.Plan(t, s, nil)).Events); d != "" {
		t.Error(d)
	}
	chat, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = chat.Close() })
	go func() {
		for {
			c, err := chat.Accept()
			if err != nil {
				return
			}
			_, _ = c.Write([]byte("220 this is a mail server\r\n")) // the client reports any failure
			_ = c.Close()
		}
	}()
	for name, c := range map[string]struct {
		brokers []string
		change  func(*settings.TLS)
		want    string
		final   bool
	}{
		"authority": {b.Brokers, func(s *settings.TLS) { s.CA = other.CA }, "source.kafka.tls.ca", true},
		"host":      {b.Brokers, func(s *settings.TLS) { s.ServerName = "example.org" }, "source.kafka.tls.server_name", true},
		"anonymous": {b.Brokers, func(s *settings.TLS) { s.Cert, s.Key = "", "" }, "the broker refused", true},
		"plain":     {b.Brokers, func(s *settings.TLS) { s.Enabled = false }, "closed the connection immediately", false},
		"no-tls":    {[]string{chat.Addr().String()}, func(*settings.TLS) {}, "does not use TLS", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			spec := settings.Kafka{Brokers: c.brokers, Topics: []string{"a"}, TLS: mutual}
			c.change(&spec.TLS)
			err := Outage(t, spec, c.want)
			if kafkatest.Says(t, err, "kafka: ", c.want); c.final {
				kafkatest.Refused(t, err, "TLS failed")
			}
		})
	}
}

func TestKafka_RetriesOutageThenReportsItInOneLine(t *testing.T) {
	t.Parallel()
	mute, err := net.Listen("tcp", "127.0.0.1:0") // accepts connections but never responds
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = mute.Close() })
	for address, why := range map[string]string{closedAddress(t): "connection refused", mute.Addr().String(): "timed out"} {
		err := Outage(t, settings.Kafka{Brokers: []string{address}, Topics: []string{"a"}}, why)
		if want := "kafka: no broker in source.kafka.brokers responds (" + why + ")"; err == nil || err.Error() != want {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

// closedAddress returns the address of a listener that has been closed.
func closedAddress(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err == nil {
		err = l.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return l.Addr().String()
}
