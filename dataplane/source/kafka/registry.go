package kafka

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/sr"

	"cohort/dataplane"
	"cohort/dataplane/settings"
	"cohort/dataplane/storage/secret"
	"cohort/dataplane/table/schema"
)

// schemaRegistry looks up writer schemas by id. Schemas are immutable, so each is requested only once.
type schemaRegistry struct {
	client  *sr.Client
	timeout time.Duration // how long the registry may be unresponsive before reading fails
	options []avro.SchemaOpt

	mu    sync.Mutex // held during a request, so that concurrent lookups wait for its result
	known map[schemaID]valueSchema
}

// valueSchema describes how to read the values that use one schema.
type valueSchema struct {
	avro  *avro.Schema
	json  string        // text of a JSON Schema
	fault *schema.Fault // if set, each record with this schema is rejected with this fault

	isUnsupported bool // the fault fails the whole read of a plan without ReadsChanges
}

// openRegistry returns the registry of a job file. It does not connect yet.
func openRegistry(s settings.Registry, t settings.TLS) (*schemaRegistry, error) {
	options := []sr.ClientOpt{sr.URLs(s.URL), sr.UserAgent("cohort")}
	if s.User != "" {
		user, err := secret.ResolveSetting("source.kafka.registry.user", s.User)
		if err != nil {
			return nil, err
		}
		password, err := secret.ResolveSetting("source.kafka.registry.password", s.Password)
		if err != nil {
			return nil, err
		}
		options = append(options, sr.BasicAuth(user, password))
	}
	config, err := registryTLS(t)
	if err != nil {
		return nil, err
	}
	client, err := sr.NewClient(append(options, sr.DialTLSConfig(config))...)
	if err != nil {
		return nil, &dataplane.InputError{File: "source.kafka.registry", Text: err.Error()}
	}
	return &schemaRegistry{client: client, timeout: brokerTimeout, options: avroOptions(), known: map[schemaID]valueSchema{}}, nil
}

// registryTLS returns the TLS configuration for the registry. It uses the CA and the client certificate from the
// brokers' settings, and also trusts the system's CAs.
func registryTLS(s settings.TLS) (*tls.Config, error) {
	s.ServerName = ""
	config, err := loadTLS(s)
	if err != nil || s.CA == "" {
		return config, err
	}
	pem, err := os.ReadFile(s.CA)
	if err != nil {
		return nil, &dataplane.InputError{File: "source.kafka.tls.ca", Text: err.Error()}
	}
	if pool, err := x509.SystemCertPool(); err == nil {
		pool.AppendCertsFromPEM(pem)
		config.RootCAs = pool
	}
	return config, nil
}

// schema returns the schema with an id.
func (r *schemaRegistry) schema(ctx context.Context, id schemaID) (s valueSchema, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if s, ok := r.known[id]; ok {
		return s, nil
	}
	err = retry(ctx, r.timeout, func(ctx context.Context) (err error) {
		s, err = r.request(ctx, id)
		return explainRegistryError(err)
	}, func(err error) bool {
		_, final := errors.AsType[*dataplane.InputError](err)
		return !final
	})
	if err == nil {
		r.known[id] = s
	}
	return s, err
}

// request fetches a schema, and the schemas that it references, from the registry.
func (r *schemaRegistry) request(ctx context.Context, id schemaID) (valueSchema, error) {
	schema, err := id.request(ctx, r.client)
	if isNoSchema(err) {
		return invalidSchema("the value names schema %s, which the registry does not have", id), nil
	}
	if err != nil && strings.Contains(err.Error(), "unknown schema type") { // the client has no type for this error
		return unsupportedSchema(id, "of a custom type"), nil
	}
	if err != nil {
		return valueSchema{}, err
	}
	switch schema.Type {
	case sr.TypeAvro:
		return r.parseAvro(ctx, id, schema)
	case sr.TypeJSON:
		return valueSchema{json: schema.Schema}, nil
	case sr.TypeProtobuf:
		return unsupportedSchema(id, "Protobuf"), nil
	}
	return invalidSchema("schema %s of the registry is neither Avro nor JSON Schema", id), nil
}

func (r *schemaRegistry) parseAvro(ctx context.Context, id schemaID, schema sr.Schema) (valueSchema, error) {
	cache := new(avro.SchemaCache)
	switch err := r.parseReferences(ctx, cache, schema, map[sr.SchemaReference]bool{}); {
	case isNoSchema(err):
		return invalidSchema("schema %s of the registry refers to one that the registry does not have", id), nil
	case err != nil:
		return valueSchema{}, err
	}
	parsed, err := cache.Parse(schema.Schema, r.options...)
	if err != nil {
		return invalidSchema("schema %s of the registry is no Avro schema that can be read: %v", id, err), nil
	}
	return valueSchema{avro: parsed}, nil
}

// invalidSchema returns a schema that rejects every value with the given message.
func invalidSchema(format string, args ...any) valueSchema {
	return valueSchema{fault: &schema.Fault{Text: fmt.Sprintf(format, args...)}}
}

func unsupportedSchema(id schemaID, kind string) valueSchema {
	s := invalidSchema("schema %s of the registry is %s, which is not supported: write the answers as Avro, JSON Schema or JSON", id, kind)
	s.isUnsupported = true
	return s
}

// parseReferences adds all schemas that s references to cache. done holds the references that were already added. A
// schema that cannot be parsed is skipped, which makes the referencing schema fail later.
func (r *schemaRegistry) parseReferences(ctx context.Context, cache *avro.SchemaCache, s sr.Schema, done map[sr.SchemaReference]bool) error {
	for _, ref := range s.References {
		ref.Name = ""
		if done[ref] {
			continue
		}
		done[ref] = true
		of, err := r.client.SchemaByVersion(ctx, ref.Subject, ref.Version)
		if err != nil {
			return err
		}
		if err := r.parseReferences(ctx, cache, of.Schema, done); err != nil {
			return err
		}
		_, _ = cache.Parse(of.Schema.Schema, r.options...)
	}
	return nil
}

// isNoSchema reports whether err is the registry's response for a missing schema.
func isNoSchema(err error) bool {
	answer, ok := errors.AsType[*sr.ResponseError](err)
	return ok && slices.Contains([]int{40401, 40402, 40403}, answer.ErrorCode) // subject, version or schema not found
}

// explainRegistryError converts an error from the registry client into a single line without the URL. It returns an
// *InputError if retrying will not help.
func explainRegistryError(err error) error {
	if err == nil {
		return nil
	}
	final := func(key, text string) error {
		return &dataplane.InputError{File: "source.kafka.registry" + key, Text: text}
	}
	if answer, ok := errors.AsType[*sr.ResponseError](err); ok {
		switch code := answer.StatusCode; {
		case code == http.StatusUnauthorized, code == http.StatusForbidden:
			return final("", "the schema registry refused the login: check source.kafka.registry.user and password")
		case code == http.StatusTooManyRequests, code == http.StatusRequestTimeout, code >= http.StatusInternalServerError:
			return fmt.Errorf("kafka: the schema registry responded with status %d", code)
		default:
			return final(".url", fmt.Sprintf("the URL does not point to a schema registry (status %d)", code))
		}
	}
	if certificate, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return final(".url", "TLS failed: "+certificate.Err.Error()+"; to trust another CA, set source.kafka.tls.ca")
	}
	if _, ok := errors.AsType[*json.SyntaxError](err); ok {
		return final(".url", "the URL points to a web server that is not a schema registry")
	}
	if strings.Contains(err.Error(), "HTTP response to HTTPS client") {
		return final(".url", "the schema registry does not use TLS: use an http:// URL")
	}
	return fmt.Errorf("kafka: the schema registry of source.kafka.registry does not respond (%s)", noResponseReason(err))
}
