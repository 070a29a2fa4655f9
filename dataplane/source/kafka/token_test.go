package kafka_test

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cohort/dataplane/settings"
	"cohort/dataplane/source/kafka"
	"cohort/dataplane/source/kafka/kafkatest"
)

// loginBroker returns a broker that allows any SASL mechanism. It responds to each login with reply, and rejects the
// login if accept returns false.
func loginBroker(t *testing.T, reply string, accept func(login string) bool) *kafkatest.Broker {
	t.Helper()
	c, err := kfake.NewCluster(kfake.NumBrokers(1))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	c.ControlKey(int16(kmsg.SASLHandshake), func(r kmsg.Request) (kmsg.Response, error, bool) { //nolint:revive // kfake dictates the order of the results
		c.KeepControl()
		return r.ResponseKind(), nil, true
	})
	c.ControlKey(int16(kmsg.SASLAuthenticate), func(r kmsg.Request) (kmsg.Response, error, bool) { //nolint:revive // kfake dictates the order of the results
		c.KeepControl()
		response := r.ResponseKind().(*kmsg.SASLAuthenticateResponse)
		if response.SASLAuthBytes = []byte(reply); !accept(string(r.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes)) {
			response.ErrorCode = kerr.SaslAuthenticationFailed.Code
		}
		return response, nil, true
	})
	b := kafkatest.Connect(t, c.ListenAddrs())
	b.Create(t, "a", 1)
	b.Send(t, "a", 0, kafkatest.Attempts(0, 3)...)
	return b
}

func TestKafka_RereadsTokenForEachConnection(t *testing.T) {
	t.Parallel()
	valid := "first"
	b := loginBroker(t, "", func(login string) bool { return strings.Contains(login, "auth=Bearer "+valid+"\x01") })
	ref := secretFile(t, "first")
	spec := settings.Kafka{Brokers: b.Brokers, Topics: []string{"a"}, SASL: settings.SASL{Mechanism: "oauthbearer", Token: ref}}
	s := kafkatest.Open(t, spec)
	p := kafkatest.Plan(t, s, nil)
	valid = "second"
	err := Outage(t, spec, "token")
	kafkatest.Says(t, err, "kafka: login refused (SASL)", "source.kafka.sasl.token", "has expired", "over TLS only")
	if err := os.WriteFile(strings.TrimPrefix(ref, "file:"), []byte("second"), 0o600); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(kafkatest.Answers(0, 3), kafkatest.Read(t, s, p).Events); d != "" { // fetching opens a new connection
		t.Error(d)
	}
	if err := os.Remove(strings.TrimPrefix(ref, "file:")); err != nil {
		t.Fatal(err)
	}
	_, err = kafka.Open(spec)
	kafkatest.Refused(t, err, "source.kafka.sasl.token", "no such file")
}

func TestKafka_SendsTokenExtensions(t *testing.T) {
	t.Parallel()
	const want = "n,,\x01auth=Bearer token\x01identityPoolId=pool-b\x01logicalCluster=lkc-a\x01\x01"
	b := loginBroker(t, "", func(login string) bool { return login == want })
	spec := settings.Kafka{Brokers: b.Brokers, Topics: []string{"a"}}
	spec.SASL = settings.SASL{Mechanism: "oauthbearer", Token: secretFile(t, "token")}
	kafkatest.Says(t, Outage(t, spec, "token"), "source.kafka.sasl.extensions")
	spec.SASL.Extensions = &settings.SASLExtensions{"logicalCluster": "lkc-a", "identityPoolId": "pool-b"}
	kafkatest.Plan(t, kafkatest.Open(t, spec), nil)
}

// The test sets all AWS settings, so that the SDK does not look any up.
func TestKafka_AuthenticatesWithAWSCredentials(t *testing.T) {
	for name, value := range map[string]string{
		"AWS_EC2_METADATA_DISABLED": "true", "AWS_ACCESS_KEY_ID": "AKIDTEST", "AWS_SECRET_ACCESS_KEY": "open sesame", "AWS_SESSION_TOKEN": "session",
		"AWS_REGION": "eu-central-1", "AWS_DEFAULT_REGION": "", "AWS_PROFILE": "", "AWS_CONFIG_FILE": os.DevNull, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull,
	} {
		t.Setenv(name, value)
	}
	taken := true
	b := loginBroker(t, "{}", func(login string) bool {
		var got map[string]string
		if err := json.Unmarshal([]byte(login), &got); err != nil {
			t.Error(err)
		}
		return taken && got["action"] == "kafka-cluster:Connect" && strings.HasPrefix(got["x-amz-credential"], "AKIDTEST/") &&
			strings.Contains(got["x-amz-credential"], "/eu-central-1/") && got["x-amz-security-token"] == "session"
	})
	spec := settings.Kafka{Brokers: b.Brokers, Topics: []string{"a"}, SASL: settings.SASL{Mechanism: "aws-msk-iam"}}
	s := kafkatest.Open(t, spec)
	if d := cmp.Diff(kafkatest.Answers(0, 3), kafkatest.Read(t, s, kafkatest.Plan(t, s, nil)).Events); d != "" {
		t.Error(d)
	}
	taken = false
	_, _, err := kafkatest.Open(t, spec).Plan(t.Context(), nil)
	kafkatest.Refused(t, err, "kafka: login refused (SASL)", "AWS credentials", "kafka-cluster:Connect", "source.kafka.tls.enabled")
	t.Setenv("AWS_REGION", "")
	_, _, err = kafkatest.Open(t, spec).Plan(t.Context(), nil)
	kafkatest.Refused(t, err, "set AWS_REGION")
}
